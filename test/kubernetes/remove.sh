# Removes what the test made, to be sourced by bash. It ends only what the test has started, by its ids.

# pods_end ends the pods of a node. The processes of containerd that watch them end with them.
pods_end() { # pods_end N
  local socket=$work/n$1/containerd.sock id
  [[ -S $socket ]] || return 0
  for id in $(timeout 20 ctr -a "$socket" -n k8s.io tasks ls -q); do timeout 20 ctr -a "$socket" -n k8s.io tasks kill -s KILL "$id"; done
  for id in $(timeout 20 ctr -a "$socket" -n k8s.io containers ls -q); do
    timeout 20 ctr -a "$socket" -n k8s.io tasks rm -f "$id"
    timeout 20 ctr -a "$socket" -n k8s.io containers rm "$id"
  done
}

ended() { # ended NAME: the program has ended
  ! kill -0 -- "-$(<"$work/pid/$1")" 2>/dev/null
}

remove() {
  local file name n mount
  # Without its kubelet and the control plane, nobody starts a pod again.
  for file in "$work"/pid/*; do
    name=${file##*/}
    [[ $name == \* || $name == containerd-* ]] || stop "$name" KILL
  done
  for n in 1 2 3 4 5; do
    pods_end "$n"
    if [[ -e $work/pid/containerd-n$n ]]; then
      stop "containerd-n$n"
      for _ in {1..50}; do ended "containerd-n$n" && break; sleep 0.1; done
      stop "containerd-n$n" KILL
    fi
  done
  grep -F " $work/" /proc/mounts | cut -d' ' -f2 | sort -r | while read -r mount; do umount -l "$mount"; done
  for name in $(ip netns list | awk -v p="$project-" 'index($1, p) == 1 {print $1}'); do ip netns del "$name"; done
  find /sys/fs/cgroup -depth -type d -path "*/$project-n*" -exec rmdir {} +
  rm -rf "$work"
}
