# The settings that all nodes share. `murmur config` lists every setting. Restart the nodes one at a time after a change.
#
# node.env has this host's name, address, zone and seeds, and overrides this file. `murmur init` creates it, together
# with the certificates and the users file.

# Mount the data disk here. Another directory also needs ReadWritePaths in the systemd unit.
data: /var/lib/murmur

# The addresses to listen on. The ports are 7101 for nodes and Java clients; 6379, 16379 and 26379 for Redis clients;
# and 8101 for HTTP.
host: 0.0.0.0
http.host: 0.0.0.0

# Requires TLS and credentials on all ports. The node reloads these files when they change.
security: on
tls:
  certificate: /etc/murmur/node.pem
  key: /etc/murmur/node.key
  trust: /etc/murmur/ca.pem

# The first user of a new cluster. Afterwards, manage the users with `murmur user`. Keep the file while this is set.
initial-users: /etc/murmur/users.yaml

# The memory of the process. The default is a quarter of the machine's, which leaves the rest to the page cache.
#memory: 4GiB

# The size of all caches on this node, above which they evict entries. By default there is no limit.
#max-bytes: 100GiB

# Set these before the first start.
#cluster: murmur
#replicas: 3
