package home

import (
	"archive/tar"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/lockcheck/lockcheck/internal/sys/selfexec"
)

func TestMain(m *testing.M) {
	selfexec.Register("guest", beGuest)
	selfexec.Main()
	os.Exit(m.Run())
}

type pipes struct {
	io.ReadCloser
	io.WriteCloser
}

func (p pipes) Close() error { return errors.Join(p.ReadCloser.Close(), p.WriteCloser.Close()) }

var hostsPID = Func(func(struct{}) (int, error) { return os.Getpid(), nil })

var awaitCancel = FuncContext(func(ctx context.Context, _ struct{}) (string, error) {
	<-ctx.Done()
	return "cancelled", nil
})

// tasks run in the guest. Each returns what it has seen.
var tasks = map[string]func(*Guest) (any, error){
	"calls": func(*Guest) (any, error) {
		pid, err := hostsPID(struct{}{})
		_, missing := ReadFile("nothing")
		return []any{pid == os.Getppid(), errors.Is(missing, fs.ErrNotExist), os.Getenv("GREETING")}, err
	},
	"interrupt": func(g *Guest) (any, error) { return awaitCancel(g.Interrupted, struct{}{}) },
	"console": func(g *Guest) (any, error) {
		input, err := io.ReadAll(os.Stdin)
		columns, terminal := g.Stdout.Columns()
		return []any{string(input), columns, terminal}, err
	},
	"tunnel": func(g *Guest) (any, error) {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			return nil, err
		}
		go func() {
			if c, err := l.Accept(); err == nil {
				n, _ := io.Copy(io.Discard, c)
				fmt.Fprint(c, n) // the answer follows the end of the request
				c.Close()
			}
		}()
		address, err := Expose(l.Addr().String())
		if err != nil {
			return nil, err
		}
		c, err := Dial(context.Background(), address)
		if err != nil {
			return nil, err
		}
		_, err = c.Write(make([]byte, 10<<20))
		err = errors.Join(err, c.(*Stream).CloseWrite())
		answer, _ := io.ReadAll(c)
		_, taken := Listen(address)
		Conceal(l.Addr().String())
		_, refused := Dial(context.Background(), address)
		return []any{string(answer), taken != nil, refused != nil}, err
	},
	"files": func(*Guest) (any, error) {
		f, err := OpenFile("source", os.O_WRONLY|os.O_CREATE, 0o640)
		if err != nil {
			return nil, err
		}
		fmt.Fprint(f, "text")
		err = errors.Join(f.Close(), Fetch(context.Background(), "source", "folder/copy", func(*tar.Header) {}))
		text, _ := os.ReadFile("folder/copy")
		_, unwritable := OpenFile("nothing/file", os.O_WRONLY|os.O_CREATE, 0o600)
		return []any{string(text), unwritable}, err
	},
}

func beGuest([]string) int {
	g, err := Join(pipes{os.Stdin, os.Stdout})
	if err != nil {
		return 1
	}
	seen, err := tasks[string(g.Task)](g)
	fmt.Fprint(g.Stdout, seen, " ", err)
	g.Leave(7)
	return 0
}

func TestAGuestUsesTheHostsMachine(t *testing.T) {
	t.Setenv("GREETING", "hello")
	t.Chdir(t.TempDir())
	for task, want := range map[string]string{
		"calls": "[true true hello]", "interrupt": "cancelled", "console": "[typed 80 true]", "tunnel": "[10485760 true true]",
		"files": "[text open nothing/file: no such file or directory]",
	} {
		t.Run(task, func(t *testing.T) {
			argv, _ := selfexec.Command("guest")
			cmd := exec.Command(argv[0], argv[1:]...)
			in, _ := cmd.StdinPipe()
			out, _ := cmd.StdoutPipe()
			cmd.Env, cmd.Stderr = []string{}, os.Stderr
			if err := cmd.Start(); err != nil {
				t.Fatal(err)
			}
			defer cmd.Wait()
			ctx, interrupt := context.WithCancel(t.Context())
			defer interrupt()
			if task == "interrupt" {
				interrupt()
			}
			var said strings.Builder
			host := Host{Task: []byte(task), Stdin: strings.NewReader("typed"), Stdout: &said, Stderr: &said, Columns: func(io.Writer) (int, bool) { return 80, true }}
			if status, err := host.Serve(ctx, pipes{out, in}); status != 7 || err != nil || said.String() != want+" <nil>" {
				t.Errorf("Serve = %d, %v, and the guest says %q; want %q", status, err, &said, want)
			}
		})
	}
}

func TestResultsJoinTheFilesThatAreThere(t *testing.T) {
	from, to := t.TempDir(), t.TempDir()
	err := errors.Join(
		os.Mkdir(from+"/new", 0o700), os.WriteFile(from+"/new/report", []byte("new"), 0o600), os.Symlink("new", from+"/latest"), os.WriteFile(from+"/page", nil, 0o600),
		os.Mkdir(to+"/old", 0o700), os.Symlink("old", to+"/latest"), os.WriteFile(to+"/page", []byte("the user's"), 0o600),
	)
	var archive bytes.Buffer
	if err := errors.Join(err, pack(&archive, from, func(path string, _ fs.FileInfo) bool { return path != from+"/page" }), unpack(&archive, to, nil)); err != nil {
		t.Fatal(err)
	}
	report, _ := os.ReadFile(to + "/latest/report")
	page, _ := os.ReadFile(to + "/page")
	if all, _ := filepath.Glob(to + "/*"); len(all) != 4 || string(report) != "new" || string(page) != "the user's" {
		t.Errorf("the folder has %v, the report %q and the page %q", all, report, page)
	}
}

func TestAnArchiveStaysInItsFolder(t *testing.T) {
	outside := t.TempDir()
	for _, name := range []string{"../file", "link/file"} {
		var archive bytes.Buffer
		w := tar.NewWriter(&archive)
		err := errors.Join(w.WriteHeader(&tar.Header{Typeflag: tar.TypeSymlink, Name: "link", Linkname: outside}), w.WriteHeader(&tar.Header{Name: name}), w.Close())
		if err != nil {
			t.Fatal(err)
		}
		err = unpack(&archive, filepath.Join(outside, "folder"), nil)
		if _, missing := os.Stat(filepath.Join(outside, "file")); err == nil || missing == nil {
			t.Errorf("%s has left the folder: %v", name, err)
		}
	}
}
