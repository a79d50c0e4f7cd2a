# An empty Debian host for InstallationGuideTest, with systemd and SSH but without Java. The user ops can log in to every
# container of this image.
FROM murmur-base:local
ENV JAVA_HOME= container=docker
RUN rm -rf /opt/java \
 && apt-get update -qq \
 && DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends \
      curl openssh-client openssh-server redis-tools sudo systemd \
 && systemctl mask getty.target systemd-binfmt.service systemd-modules-load.service systemd-sysctl.service timers.target \
 && useradd --create-home --shell /bin/bash ops \
 && echo 'ops ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/ops \
 && echo "* $(cat /etc/ssh/ssh_host_ed25519_key.pub)" >/etc/ssh/ssh_known_hosts \
 && su - ops -c 'ssh-keygen -q -t ed25519 -N "" -f ~/.ssh/id_ed25519 && cp .ssh/id_ed25519.pub .ssh/authorized_keys'
# Saves CPU time in the nodes.
RUN echo DefaultEnvironment=MURMUR_JAVA_OPTIONS=-XX:TieredStopAtLevel=1 >>/etc/systemd/system.conf
WORKDIR /home/ops
# Docker mounts the container's own cgroups read-only, and systemd has to write to them.
CMD findmnt -Rlno TARGET /sys/fs/cgroup | xargs -n 1 mount -o remount,bind,rw && exec /lib/systemd/systemd
