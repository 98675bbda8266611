package secret

import (
	"strings"
	"testing"
)

var testServices = []string{"auth-token", "token", "mysql", "login"}

// harmlessCommands has each command with what [HideCredentials] shows of it; "": all.
var harmlessCommands = map[string]string{
	"pg_dump --no-password orders":                 "pg_dump --no-password …",
	"./x --skip-token live":                        "./x --skip-token …",
	"./x -no-api-key live":                         "./x -no-api-key …",
	`["psql", "--no-password", "orders"]`:          `["psql", "--no-password", "…"]`,
	"ssh ci@login -p 22 ./x":                       "ssh ci@login -p … ./x",
	"ssh -i id -t mongo -p 22":                     "ssh -i id -t mongo -p …",
	"ssh mysql-primary -p22":                       "ssh mysql-primary -p…",
	"./deploy.sh login -p live":                    "./deploy.sh login -p …",
	"docker run --name mysql -p3306:3306 hub/db":   "docker run --name mysql -p… hub/db",
	"kubectl patch sts mongo -p none.x":            "kubectl patch sts mongo -p …",
	"docker login --password-stdin h; mkdir -p a":  "docker login --password-stdin h; mkdir -p …",
	"mysql shop <a.sql; cp -pr a b":                "mysql shop <a.sql; cp -p… a b",
	"sshpass -e ssh ci@login -p 22":                "sshpass -e ssh ci@login -p …",
	"./x auth-token=2.4.1":                         "./x auth-token=…",
	"./x --set=token=2.4.1":                        "./x --set=token=…",
	"helm upgrade --set tags.auth-token=4f2a9c1 .": "helm upgrade --set tags.auth-token=… .",
	"https://ci/build?order=1&auth-token=2.4.1":    "https://ci/build?order=1&auth-token=…",
	"RESET_PASSWORD=Disabled ./x":                  "RESET_PASSWORD=… ./x",
	"./x --refresh-token enabled":                  "./x --refresh-token …",
	"./x --set db.existingSecret=db-7c9d8f6b5x":    "./x --set db.existingSecret=…",
	"./x --set tls.secretName=tls-7c9d8f6b5x":      "",
}

func TestHarmlessFormsPassAndStayHidden(t *testing.T) {
	for text, shown := range harmlessCommands {
		if HasCredential(text, testServices...) {
			t.Errorf("%q: got a credential", text)
		}
		if got := HideCredentials(text); got != shown && (shown != "" || got != text) {
			t.Errorf("%q is shown as %q, want %q", text, got, shown)
		}
	}
}

var commandsWithCredentials = []string{
	"env --no-token DB_PASSWORD=pw x", "x --skip-token mysql -ppw", "x --no-password --token pw", "x --nonce-token pw", "x --api-no-token pw",
	"mysql -ppw", "sudo /usr/bin/mysqldump -uroot -ppw", "ssh db mysql -ppw", "ssh -t db mysql -ppw", "ssh db 'mariadb -ppw'", "docker exec mysql mysql -ppw",
	"ssh mysql mysql -ppw", `mysql -e "select 1; select 2" -ppw`, "mysql -h db \\\n -ppw", "x=$(mysql -ppw)", "a;mysql -ppw", "mysql '-p8f3a9c1d'", `["mysql",` + "\n" + `"-p8f3a9c1d"]`,
	"- mysql\n- '-p8f3a9c1d'", "mongosh -p pw", "mongodump -u a -p pw", "sshpass -p pw ssh login -p 22", "ssh ci@login -p 22 docker login -p pw", "ssh login -password pw",
	"docker --config a login -p pw", "podman login -p pw", "helm registry login hub -p pw", "az login -u a -p pw", `["docker", "login", "-p", "8f3a9c1d"]`,
	"x auth-token=2.4.1,db.password=pw", "x --auth-token pw", "x my-auth-token=pw", "AUTH_TOKEN=pw x", "x --set db.token=pw", "https://ci/build?token=pw", "PASSWORD=login x",
	"PASSWORD=enabled1 x", "PASSWORD=enabled-x x", "x existingSecretKey=8f3a9c1dE77b", "x existingSecret=a,password=pw", "x clientSecret=pw",
}

func TestHarmlessFormsHideNoCredential(t *testing.T) {
	for _, text := range commandsWithCredentials {
		if !HasCredential(text, testServices...) {
			t.Errorf("%q: got no credential", text)
		}
		for harmless := range harmlessCommands {
			if joined := harmless + " && " + text; !strings.HasPrefix(text, "- ") && !HasCredential(joined, testServices...) {
				t.Errorf("%q: got no credential", joined)
			}
		}
	}
}
