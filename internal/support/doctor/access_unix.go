//go:build unix

package doctor

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"os/user"
	"strconv"
	"syscall"
)

// readAsOwnerOf returns fs.ErrPermission if the owner of a directory cannot read a file. Only root can ask that; for
// other users it returns nil. A child process asks the kernel, so parent directories and ACLs count too.
func readAsOwnerOf(ctx context.Context, directory, file string) (owner string, err error) {
	if os.Geteuid() != 0 {
		return "", nil
	}
	var stat syscall.Stat_t
	if err := syscall.Stat(directory, &stat); err != nil || stat.Uid == 0 {
		return "root", err
	}
	owner = strconv.FormatUint(uint64(stat.Uid), 10)
	credential := &syscall.Credential{Uid: stat.Uid, Gid: stat.Gid}
	if account, err := user.LookupId(owner); err == nil {
		owner = account.Username
		credential.Groups = groupsOf(account)
	}
	if len(credential.Groups) > 0 {
		credential.Gid = credential.Groups[0] // the directory's group need not be one of the user's
	}
	test := exec.CommandContext(ctx, "test", "-r", file)
	test.Env = []string{}
	test.SysProcAttr = &syscall.SysProcAttr{Credential: credential}
	err = test.Run()
	switch {
	case err == nil:
		return owner, nil
	case test.ProcessState.ExitCode() == 1:
		return owner, fs.ErrPermission
	}
	return owner, errors.New(err.Error()) // not wrapped: a refused setuid says nothing about the file
}

func groupsOf(account *user.User) (groups []uint32) {
	ids, _ := account.GroupIds() // the primary group is known without them
	for _, id := range append([]string{account.Gid}, ids...) {
		if group, err := strconv.ParseUint(id, 10, 32); err == nil {
			groups = append(groups, uint32(group))
		}
	}
	return groups
}
