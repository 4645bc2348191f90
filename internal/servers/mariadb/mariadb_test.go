package mariadb

import (
	"database/sql"
	"net/url"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	_ "github.com/go-sql-driver/mysql"

	"github.com/lockcheck/lockcheck/internal/servers"
	"github.com/lockcheck/lockcheck/internal/servers/serverstest"
)

func TestMain(m *testing.M) { serverstest.Main(m) }

func TestMariaDB(t *testing.T) { testLifecycle(t, "mariadb") }

func TestMySQL(t *testing.T) {
	serverstest.Long(t)
	testLifecycle(t, "mysql")
}

func TestMySQLIsNotMariaDBUnderItsName(t *testing.T) {
	var dirs []string
	for _, version := range []string{"10.11.19-MariaDB-0+deb12u1", "8.4.2-0ubuntu1"} {
		dirs = append(dirs, t.TempDir())
		if err := os.WriteFile(dirs[len(dirs)-1]+"/mysqld", []byte("#!/bin/sh\necho mysqld Ver "+version+" for Linux"), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	t.Setenv("PATH", strings.Join(dirs, ":"))
	if got, err := servers.Find(t.Context(), "mysql", ""); got.Version != "8.4.2" {
		t.Errorf("got %v, %v", got, err)
	}
	if got, err := servers.Find(t.Context(), "mysql", dirs[0]+"/mysqld"); err == nil {
		t.Errorf("MariaDB is taken for MySQL %s", got.Version)
	}
}

func testLifecycle(t *testing.T, software string) {
	serverstest.Need(t, software)
	open := func(at string) *sql.DB {
		u, err := url.Parse(at)
		if err != nil {
			t.Fatal(err)
		}
		db, err := sql.Open("mysql", u.User.String()+"@tcp("+u.Host+")"+u.Path)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { db.Close() })
		return db
	}
	l := serverstest.NewLocal(t, nil)
	n := serverstest.Start(t, l, serverstest.One(software))[0]
	serverstest.Lifecycle(t, l, n, func(url string) error {
		_, err := open(url).Exec("CREATE TABLE IF NOT EXISTS k (k int)")
		return err
	}, func(url string) (has bool, err error) {
		err = open(url).QueryRow("SELECT count(*) FROM information_schema.tables WHERE table_name = 'k'").Scan(&has)
		return has, err
	}, true)
}

func TestMariaDBOfAnotherProcessIsNotReady(t *testing.T) {
	serverstest.Need(t, "mariadb")
	n := serverstest.Start(t, serverstest.NewLocal(t, nil), serverstest.One("mariadb"))[0]
	pid := serverstest.PIDs(t, n)[0]
	if err := n.Program().Ready(t.Context(), pid); err != nil {
		t.Errorf("ready = %v", err)
	}
	if err := n.Program().Ready(t.Context(), pid+1); err == nil {
		t.Error("it is ready as a process that it is not")
	}
}

func TestMariaDBOffersNoTLSWhateverItsDefault(t *testing.T) {
	serverstest.Need(t, "mariadb")
	path, err := servers.Locate("", "mariadbd")
	if err != nil {
		t.Fatal(err)
	}
	cmd, err := (&mariadb{bin: servers.Binary{Path: path}, dir: t.TempDir()}).Command()
	if err != nil {
		t.Fatal(err)
	}
	// An early --ssl stands for the default of 11.4. The help ends with the settings that result.
	cmd.Args = append(slices.Insert(cmd.Args, 2, "--ssl"), "--help", "--verbose")
	out, err := cmd.Output()
	if got := regexp.MustCompile(`(?m)^ssl +(\w+)`).FindSubmatch(out); got == nil || string(got[1]) != "FALSE" {
		t.Errorf("the setting is %q, %v; want FALSE", got, err)
	}
}
