#!/bin/sh
# Runs systemd on a copy of this machine, in namespaces of its own. What happens there changes nothing here: the copy has
# another network, and its files are this machine's with changes that only memory keeps.
#
# Usage: boot-host.sh DIRECTORY CGROUP. The first is an empty directory, the second a new one in a cgroup2 file system.
set -e
directory=$1 cgroup=$2

if [ "$3" != inside ]; then
  echo $$ >"$cgroup/cgroup.procs"
  exec unshare --mount --pid --fork --kill-child --ipc --uts --net --cgroup "$0" "$directory" "$cgroup" inside
fi

mount -t tmpfs tmpfs "$directory"
root=$directory/root
mkdir "$directory/changes" "$directory/work" "$root"
mount -t overlay -o "lowerdir=/,upperdir=$directory/changes,workdir=$directory/work" overlay "$root"

mount -t proc proc "$root/proc"
# The settings of the kernel are those of this machine.
mount --bind -o ro "$root/proc/sys" "$root/proc/sys"
mount -t sysfs -o ro sysfs "$root/sys"
mount -t cgroup2 cgroup2 "$root/sys/fs/cgroup"
mount -t tmpfs tmpfs "$root/run"
mount -t tmpfs tmpfs "$root/tmp"
mount -t tmpfs tmpfs "$root/dev"
for device in null zero full random urandom tty; do
  touch "$root/dev/$device"
  mount --bind "/dev/$device" "$root/dev/$device"
done
mkdir "$root/dev/pts" "$root/dev/shm"
mount -t devpts -o newinstance,ptmxmode=0666 devpts "$root/dev/pts"
ln -s pts/ptmx "$root/dev/ptmx"
ln -s /proc/self/fd "$root/dev/fd"

# Images for containers forbid packages to start services.
rm -f "$root/usr/sbin/policy-rc.d"
cd "$root"
mkdir run/before
pivot_root . run/before
umount --lazy run/before
container='test' exec /lib/systemd/systemd --unit=basic.target --log-target=journal
