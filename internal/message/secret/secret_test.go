package secret

import (
	"cmp"
	"strings"
	"testing"
)

func TestHide(t *testing.T) {
	for text, want := range map[string]string{ // "": unchanged
		"cannot reach postgres://shop:pw@db/shop":         "cannot reach postgres://db/shop",
		"redis://:pw@cache:6379 amqp://a:p@ss@mq":         "redis://cache:6379 amqp://mq",
		"mongodb+srv://a:1p/w#?@db/x":                     "mongodb+srv://db/x",
		"https://t0ken@git/x ftp://a:1234@b":              "https://git/x ftp://b",
		"dsn=shop:p@ss@tcp(db:3306)/shop":                 "dsn=tcp(db:3306)/shop",
		"jdbc:oracle:thin:shop/pw@db:1521":                "jdbc:oracle:thin:@db:1521",
		"jdbc:mysql://db/shop?password=pw&ssl=true":       "jdbc:mysql://db/shop?password=…&ssl=true",
		"DB_PASSWORD=a&b ./x && TOKEN=&c&& y":             "DB_PASSWORD=… ./x && TOKEN=…&& y",
		`  ~ password = "old" -> "new"`:                   `  ~ password = "…"`,
		"Server=db;Pwd=pw;":                               "Server=db;Pwd=…;",
		"+ PGPASSWORD='a b' API_KEY=k ./x --token=t":      "+ PGPASSWORD='…' API_KEY=… ./x --token=…",
		"deploy: {command: ./x --token=abc}":              "deploy: {command: ./x --token=…}",
		`{"user":"a","password": "p\"w"}`:                 `{"user":"a","password": "…"}`,
		"> Authorization: Bearer a.b-c":                   "> Authorization: Bearer …",
		"sent Authorization: Bearer AB_CD":                "sent Authorization: Bearer …",
		"curl https://hooks.slack.com/services/T/B/x":     "curl https://hooks.slack.com/…",
		"\x1b[31mpostgres:\x1b[0m//a:pw@db\x1b]0;x\a\r\n": "postgres://db\n",
		"see https://ci:8443/job/a@2?page=3, or ask a@b":  "",
		"docker://registry/shop:v2@sha256:abc":            "",
		`TOKEN=$CI_TOKEN PASSWORD="$PW" blue=0 key=user`:  "",
		"invalid token: expired\n\t登录失败":                  "",
	} {
		want = cmp.Or(want, text)
		if got := Hide(text); got != want || Hide(got) != got {
			t.Errorf("%q: got %q and then %q, want %q", text, got, Hide(got), want)
		}
	}
}

func TestHideKnowsWhatToolsPrint(t *testing.T) {
	for _, form := range []string{ // with … in the place of the secret
		"password: …", "db:\n  user: shop\n  password: …\n  port: 3306", `- clientSecret: "…"`, "token = …", "< X-Api-Key: …",
		"12:00:01 INFO connecting with password: … to db", "using ACCESS_TOKEN: …, retrying", "{user: a, token: '…'}",
		"{User:a Password:… Port:1}", "&{Password:…}", `main.DB{Password:"…"}`, "map[token:… user:a]", "map[Authorization:[Bearer …]]",
		"{'password': '…'}", `msg="{\"token\":\"…\"}"`,
		"+ migrate --password … --host db", "x -token '…'", "deploy: {command: ./x --api-key …}",
		"curl -u … https://ci", "curl -sS \\\n  --user '…' x", "curl 'https://ci?a&b' -fsu… x", `curl -H "Authorization: Bearer …" x`, "curl -H 'PRIVATE-TOKEN: …' x",
		"mysql -uroot -p… -P3306 shop", "/bin/mysqldump -p'…' shop | ssh -p22 b", "redis-cli -h c -a … ping", "docker login -u ci -p … hub", "sshpass -p … ssh -p 22 b",
		"env:\n- name: DB_PASSWORD\n  value: …\n- name: PORT\n  value: '80'", "+  - name: \"API_KEY_2\"\n+    value: \"…\"", "{name: DB_PASS, value: …}",
		`[{"name":"DB_PASSWORD","value":"…"}]`, "{\n  \"name\": \"TOKEN\",\n  \"value\": \"…\"\n}", `"{\"name\":\"TOKEN\",\"value\":\"…\"}"`,
		"{'name': 'TOKEN', 'value': '…'}", "{Name:DB_PASSWORD Value:… ValueFrom:nil}",
		"Command '['migrate', '--password', '…', '--host', 'db']' returned 1", `"cmd": ["x","--token","…"]`, `"[\"x\", \"--token\", \"…\"]"`,
		"[\n  \"x\",\n  \"--token\",\n  \"…\"\n]", "args:\n  - --password\n  - …\n  - --host", "args: [--token, …, --host]", "['x', '--password=…']",
		"['mysql', '-uroot', '-p…', 'shop']", `["/bin/mysql", "-p…"]`, "- mysql\n- -p…\n- shop", "+ mysql -uroot '-p…' shop",
		"['curl', '-u', '…', 'x']", `["redis-cli", "-a", "…"]`, "['docker', 'login', '-p', '…']", "['sshpass', '-p', '…', 'ssh', '-p', '22']",
		"+ DB_PASSWORD_PROD=…", "export API_KEY_2='…'", `{"token_prod": "…"}`, "db_password_prod: …", "x --password_prod …", `  "password" : "…",`,
		"  - name: DB_PASSWORD\n-   value: …\n+   value: …\n  - name: PORT\n+   value: '80'", `  ~ password   = "…"`, `  + "DB_PASSWORD" = "…"`,
		"-----BEGIN RSA PRIVATE KEY-----…-----END RSA PRIVATE KEY-----",
	} {
		for _, value := range []string{"x", "hunter2", "a:S3/c+r$t="} {
			text := strings.ReplaceAll(form, mask, value)
			if got := Hide(text); got != form || Hide(got) != got {
				t.Errorf("%q: got %q and then %q, want %q", text, got, Hide(got), form)
			}
		}
	}
}

func TestHideKeepsHarmlessText(t *testing.T) {
	for _, text := range []string{
		"failed to get secret: not found", "dial tcp user-token:8080: refused", "image: hub/token:v2", "password:\n  from: vault",
		"headersFromEnv: {Authorization: GATE_TOKEN}", "secretFromEnv: ROBOT", "password: ${DB_PASSWORD}", `curl -u "ci:$TOKEN" x`,
		"- name: DB_PASSWORD\n  valueFrom: {secretKeyRef: {name: db}}", "- name: TOKEN\n  value: $(OTHER)", "- name: PORT\n  value: '80'",
		"['x', '--password', '--verbose']", "['mysql', '-p', 'shop']", "['ssh', '-p', '22']", "pass --token, or log in",
		"TOKEN_FILE=/run/token SECRET_NAME=db", "db_password_path: /run/db", `{"secret_name": "db"}`, "https://id/a?token_type=bearer&b=1",
		"docker login --password-stdin hub", "x --password --verbose", "mysql -p shop", "mysql shop && mkdir -pv a", "curl x | sort -u a", "docker run -u 1:1 -p 80:80 x",
	} {
		if got := Hide(text); got != text {
			t.Errorf("got %q, want %q", got, text)
		}
	}
}

func TestHideWithEnvTellsKeysApart(t *testing.T) {
	for variable, want := range map[string]string{
		"CACHE_KEY=production": "production", "CI_CACHE_KEY=Staging": "Staging", "STAGE_KEY=production": "production",
		"PAGERDUTY_ROUTING_KEY=R02a9f3c1d": mask, "DEPLOY_KEY=swordfish": mask, "CI_CACHE_KEY=go-1.26": mask,
		"STAGE_KEY=8f3a9c1d": mask, "API_KEY=production": mask, "SECRET_KEY=production": mask, "CACHE_KEY_PASSWORD=production": mask,
	} {
		_, value, _ := strings.Cut(variable, "=")
		if got := HideWithEnv(value, []string{variable}); got != want {
			t.Errorf("%s: got %q, want %q", variable, got, want)
		}
	}
}

func TestHideWithEnv(t *testing.T) {
	env := []string{
		"PGPASSWORD=s3cret/1", "DB_PASS_PROD=s3cret/12", "SSH_KEY=line-one\nline-two", "AUTH=Bearer abcdefg",
		"PWD=/srv/shop", "TOKEN_FILE=/run/token", "USE_TOKEN=false", "GIT_AUTHOR=somebody",
	}
	const kept = " /srv/shop /run/token false somebody"
	if got, want := HideWithEnv("s3\x1b[1mcret/1 s3cret/12 s3cret%2F1 line-two abcdefg"+kept, env), "… … … … …"+kept; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestHideWithEnvKeepsPublicValues(t *testing.T) {
	env := []string{"SONAR_PROJECT_KEY=inventory", "CACHE_KEY=v2.14.0", "DB_PASSWORD=inventory-1"}
	got := HideWithEnv("inventory v2.14.0 inventory-1 password=inventory", env, "inventory", "v2.14.0")
	if want := "inventory v2.14.0 … password=…"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
