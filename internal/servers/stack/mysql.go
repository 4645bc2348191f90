package stack

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"net/url"

	"github.com/go-sql-driver/mysql"
)

// withoutTLS makes a MySQL server offer no TLS until it ends, so that the proxies can read clients that only prefer it.
// It also logs in once as the user from the server's settings, if there is one. The server then knows that password,
// and asks for neither TLS nor its public key.
func withoutTLS(ctx context.Context, admin url.URL, user *url.Userinfo) error {
	run := func(login *url.Userinfo, statements string) error {
		c := mysql.NewConfig()
		c.Net, c.Addr, c.User, c.MultiStatements, c.Logger = "tcp", admin.Host, login.Username(), true, &mysql.NopLogger{}
		c.Passwd, _ = login.Password()
		connector, err := mysql.NewConnector(c)
		if err != nil {
			return err
		}
		db := sql.OpenDB(connector)
		_, err = db.ExecContext(ctx, statements)
		return errors.Join(err, db.Close())
	}
	if user.Username() != "" {
		_ = run(user, "DO 0") // an init script may have changed the user
	}
	// MariaDB ignores these comments.
	if err := run(admin.User, "/*!80021 SET GLOBAL tls_version = '' */; /*!80021 ALTER INSTANCE RELOAD TLS NO ROLLBACK ON ERROR */"); err != nil {
		return fmt.Errorf("turn off TLS in MySQL: %w", err)
	}
	return nil
}
