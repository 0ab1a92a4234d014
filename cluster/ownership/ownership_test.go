//go:build unix

package ownership

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"
)

const service = 65532

// serviceDir returns a directory of the given owner, in the service's group.
func serviceDir(t *testing.T, user int) string {
	t.Helper()
	dir := t.TempDir()
	if os.Chown(dir, user, service) != nil || os.Geteuid() != 0 {
		t.Skip("needs root")
	}
	must(t, os.Chmod(dir, 0o770))
	return dir
}

func must(t *testing.T, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

// write creates a file of an age, and the directories above it.
func write(t *testing.T, name string, age time.Duration) string {
	t.Helper()
	must(t, os.MkdirAll(filepath.Dir(name), 0o750), os.WriteFile(name, nil, 0o600),
		os.Chtimes(name, time.Time{}, time.Now().Add(-age)))
	return name
}

func userOf(t *testing.T, name string) int {
	t.Helper()
	info, err := os.Lstat(name)
	must(t, err)
	return ownerOf(info).user
}

func TestGiveNew(t *testing.T) {
	dir, elsewhere := serviceDir(t, service), t.TempDir()
	in := func(name string) string { return filepath.Join(dir, name) }
	write(t, in("guardian.key"), time.Hour)
	must(t, os.Mkdir(in("archive"), 0o750), os.Chown(in("archive"), service, service))
	write(t, in("ca/ca.key"), 0)
	tree := Of(dir, in("archive"), in("new archive"))
	write(t, in("ca/lock"), 0)
	write(t, in("lock"), 0)
	write(t, in("new archive/batch"), 0)
	write(t, in("work/state"), 0)
	write(t, in("archive/batch"), 0)
	secret := write(t, filepath.Join(elsewhere, "secret"), 0)
	must(t, os.Link(secret, in("second name")), os.Symlink(elsewhere, in("link")), tree.GiveNew())
	for name, want := range map[string]int{
		in("lock"): service, in("work"): service, in("work/state"): service,
		in("new archive/batch"): service,
		in("guardian.key"):      0, in("archive/batch"): 0, in("ca"): 0, in("ca/ca.key"): 0, secret: 0, elsewhere: 0,
	} {
		if got := userOf(t, name); got != want {
			t.Errorf("%s belongs to %d, want %d", name, got, want)
		}
	}
}

func TestADirectoryThatDidNotExist(t *testing.T) {
	dir := serviceDir(t, service)
	tree := Of(filepath.Join(dir, "node1", "data"))
	log, neighbour := write(t, filepath.Join(dir, "node1", "data", "log"), 0), write(t, filepath.Join(dir, "other"), 0)
	must(t, tree.GiveNew())
	if userOf(t, log) != service || userOf(t, filepath.Join(dir, "node1")) != service || userOf(t, neighbour) != 0 {
		t.Error("the new directories are not the service's, or a file next to them is")
	}
}

func TestADirectoryOfRootThatItsGroupWritesTo(t *testing.T) {
	dir := serviceDir(t, 0)
	file := write(t, filepath.Join(dir, "marks", "1"), 0)
	must(t, Give(dir, file))
	for name, want := range map[string]os.FileMode{file: 0o660, filepath.Dir(file): 0o770} {
		info, err := os.Stat(name)
		if must(t, err); info.Mode().Perm() != want || ownerOf(info).group != service {
			t.Errorf("%s has mode %v and group %d", name, info.Mode(), ownerOf(info).group)
		}
	}
}

func TestRootKeepsItsOwn(t *testing.T) {
	dir := serviceDir(t, 0)
	if tree := Of(filepath.Join(dir, "new")); tree.base != "" {
		t.Errorf("the group of a directory above would get the files: %+v", tree)
	}
	must(t, os.Chmod(dir, 0o750))
	if tree := Of(dir); tree.base != "" {
		t.Errorf("a group that only reads would get the files: %+v", tree)
	}
}

func TestTheOwnerSwapsTheDirectoryForALink(t *testing.T) {
	data, elsewhere := filepath.Join(serviceDir(t, service), "data"), t.TempDir()
	must(t, os.Mkdir(data, 0o750), os.Chown(data, service, service))
	tree := Of(data)
	secret := write(t, filepath.Join(elsewhere, "secret"), 0)
	if must(t, os.Remove(data), os.Symlink(elsewhere, data), tree.GiveNew()); userOf(t, secret) != 0 {
		t.Error("the service has got a file of another directory")
	}
}

func TestKeepIgnoresAStrangersFile(t *testing.T) {
	dir := serviceDir(t, 0)
	planted := write(t, filepath.Join(dir, "backup.tar"), 0)
	f, err := os.Create(filepath.Join(dir, "next"))
	must(t, err, os.Chown(planted, service, service))
	_, err = Keep(f, planted)
	if must(t, err, f.Close()); userOf(t, f.Name()) != 0 {
		t.Error("the stranger has got the new file")
	}
}

func TestKeep(t *testing.T) {
	dir := serviceDir(t, 0)
	key := write(t, filepath.Join(dir, "tls.key"), 0)
	f, err := os.Create(filepath.Join(dir, "next"))
	must(t, err, os.Chown(key, 0, service), os.Chmod(key, 0o660))
	kept, err := Keep(f, key)
	info, failed := f.Stat()
	if must(t, err, failed, f.Close()); kept != 0o040 || ownerOf(info).group != service {
		t.Errorf("the new file keeps %v, and has group %d", kept, ownerOf(info).group)
	}
}

func TestSecretsGoToNoGroup(t *testing.T) {
	dir := serviceDir(t, 0)
	tree := OfSecrets(dir)
	key := write(t, filepath.Join(dir, "ca", "ca.key"), 0)
	must(t, tree.GiveNew())
	info, err := os.Stat(key)
	if must(t, err); info.Mode().Perm() != 0o600 {
		t.Errorf("the key has mode %v", info.Mode())
	}
}
