# The member of Quorate on this host. "quorate serve --help" explains all options.
# After a change: systemctl restart quorate

name: n1
data-dir: /var/lib/quorate/n1

# This member is alone, and only programs on this host reach it. For a cluster, give each member a name, a data-dir and
# initial-cluster before its first start. URLs that other hosts can reach need a cluster secret or certificates.
listen-client-urls: [http://127.0.0.1:2379]
listen-peer-urls: [http://127.0.0.1:2380]

# A continuous backup. A member without data bootstraps no cluster before the backup has answered.
# backup-url: s3://BUCKET/PREFIX
# backup-key-file: /etc/quorate/backup.key
