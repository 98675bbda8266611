package nacos

import (
	"archive/zip"
	"context"
	"fmt"
	"io/fs"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/integration/internal/javabundle"
	"github.com/bluegreen-go/bluegreen/integration/internal/proc"
	"github.com/bluegreen-go/bluegreen/internal/system/freeport"
)

// MySQL is a running MySQL 8 with the schema of Nacos. See [Options.Database].
type MySQL struct{ port string }

// RunMySQL starts mysqld from the PATH on the loopback interface, until the test ends. Like [RunT], it
// skips the test if a program is missing.
func RunMySQL(t testing.TB) *MySQL {
	t.Helper()
	return runMySQL(t, javaBundle(), "META-INF/mysql-schema.sql")
}

func runMySQL(t testing.TB, bundle javabundle.Bundle, schemaFile string) *MySQL {
	t.Helper()
	skipWithExternalServer(t)
	schema, err := readSchema(t.Context(), bundle, schemaFile)
	for _, program := range []string{"mysqld", "mysql"} {
		if _, missing := exec.LookPath(program); missing != nil {
			err = &javabundle.MissingError{Requirement: "MySQL 8 (mysqld and mysql on the PATH)", Err: missing}
		}
	}
	if err != nil {
		skipOrFail(t, err)
	}
	db := &MySQL{port: strconv.Itoa(freeport.New(t))}
	args := []string{
		"--no-defaults", "--datadir=" + t.TempDir(), "--performance-schema=OFF", "--skip-log-bin", "--default-time-zone=+00:00",
		"--innodb-redo-log-capacity=16M", "--innodb-flush-log-at-trx-commit=0", "--innodb-flush-method=nosync",
	}
	if os.Geteuid() == 0 {
		args = append(args, "--user=root")
	}
	if out, err := exec.CommandContext(t.Context(), "mysqld", append(args, "--initialize-insecure")...).CombinedOutput(); err != nil {
		t.Fatalf("failed to initialize MySQL: %v\n%s", err, out)
	}
	server, err := proc.Start(proc.Config{Path: "mysqld", Args: append(args, "--bind-address="+loopbackIP, "--port="+db.port, "--socket=", "--mysqlx=OFF")})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(server.Kill)
	if _, err := server.WaitLine(t.Context(), "ready for connections"); err != nil {
		t.Fatal(err)
	}
	db.Query(t, "create database nacos; create user nacos identified by 'nacos'; grant all on nacos.* to nacos; use nacos;\n"+schema)
	return db
}

// readSchema returns the statements that Nacos ships for MySQL.
func readSchema(ctx context.Context, bundle javabundle.Bundle, file string) (string, error) {
	files, err := bundle.Resolve(ctx)
	if err != nil {
		return "", err
	}
	jars, _ := filepath.Glob(filepath.Join(files.JarDir, "nacos-config-[0-9]*.jar"))
	if len(jars) != 1 {
		return "", fmt.Errorf("got the jars %q, want one with the schema", jars)
	}
	jar, err := zip.OpenReader(jars[0])
	if err != nil {
		return "", err
	}
	defer jar.Close()
	schema, err := fs.ReadFile(jar, file)
	return string(schema), err
}

// Query runs statements as the administrator, and returns their rows. The tables are in the database nacos.
func (db *MySQL) Query(t testing.TB, statements string) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "mysql", "--no-defaults", "-uroot", "-h"+loopbackIP, "-P"+db.port, "--default-character-set=utf8mb4", "-N")
	cmd.Stdin, cmd.Stderr = strings.NewReader(statements), t.Output()
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("mysql: %v", err)
	}
	return strings.TrimSpace(string(out))
}

// SetReadOnly makes the database refuse or accept writes, as during a failover.
func (db *MySQL) SetReadOnly(t testing.TB, on bool) {
	t.Helper()
	db.Query(t, fmt.Sprintf("set global read_only = %t", on))
}

func (db *MySQL) properties() map[string]string {
	return map[string]string{
		"spring.sql.init.platform": "mysql", "db.num": "1", "db.user.0": "nacos", "db.password.0": "nacos",
		"db.url.0": "jdbc:mysql://" + net.JoinHostPort(loopbackIP, db.port) + "/nacos?characterEncoding=utf8&useSSL=false&serverTimezone=UTC&allowPublicKeyRetrieval=true",
	}
}
