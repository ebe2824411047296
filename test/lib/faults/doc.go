// Package faults breaks what a program runs on: the system calls of a running process (with strace), its disk (an
// ext4 file system in a file), or bits of a file. Disks and strace need root, and the Debian packages that
// test/system/install.sh names. The functions return errors and do not depend on the package testing.
package faults
