#!/usr/bin/env bash
# util-linux 2.42.2, ext4: unmounting and mounting an image does not recover it from a file system shutdown
# (EXT4_IOC_SHUTDOWN) while another mount namespace, such as a container's, has inherited the mount. Both commands succeed,
# but "mount -o loop" reuses the image's loop device, and with it the shut-down file system. A copy of the image works.
# The chaos harness simulates power cuts this way; LoopVolume.restorePower detects the case and mounts a copy.
#
# Output seen:
#   no other namespace: readable
#   other namespace: Input/output error
#   copy of the image: readable
#
# Needs root, loop devices, micromamba, mkfs.ext4 and python3.
set -euo pipefail
export LC_ALL=C
work=$(mktemp -d)
holder=
trap '[[ -z $holder ]] || kill "$holder"; umount "$work/disk" 2>/dev/null || true; rm -rf "$work"' EXIT
micromamba create -q -y -p "$work/tools" -c conda-forge util-linux=2.42.2 >/dev/null
cd "$work"
mkdir disk
truncate -s 32M image
mkfs.ext4 -q image
tools/bin/mount -o loop image disk
echo readable > disk/file
sync disk/file disk

shut_down() {
  python3 -c 'import fcntl, os, struct; fcntl.ioctl(os.open("disk", os.O_RDONLY), 0x8004587D, struct.pack("I", 2))'
}
remount_and_read() {
  tools/bin/umount disk
  tools/bin/mount -o loop "$2" disk
  echo "$1: $(cat disk/file 2>&1 | sed 's/.*: //')" | tee -a seen
}

shut_down
remount_and_read "no other namespace" image
mkfifo ready
tools/bin/unshare --mount sh -c 'echo > ready; exec sleep 60' &
holder=$!
read -r < ready
shut_down
remount_and_read "other namespace" image
cp image copy
remount_and_read "copy of the image" copy

diff - seen <<'EXPECTED'
no other namespace: readable
other namespace: Input/output error
copy of the image: readable
EXPECTED
