apiVersion: v2
name: murmur
description: A leaderless, quorum-replicated, durable cache for Java and Redis clients
type: application
# Placeholders, which a release replaces. "local" is the tag of the image that docker/image builds.
version: 0.0.0
appVersion: local
kubeVersion: ">=1.27.0-0"
