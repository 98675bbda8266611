package secret

import (
	"cmp"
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
		"Server=db;Pwd=pw;":                               "Server=db;Pwd=…;",
		"+ PGPASSWORD='a b' API_KEY=k ./x --token=t":      "+ PGPASSWORD='…' API_KEY=… ./x --token=…",
		"deploy: {command: ./x --token=abc}":              "deploy: {command: ./x --token=…}",
		`{"user":"a","password": "p\"w"}`:                 `{"user":"a","password": "…"}`,
		"> Authorization: Bearer a.b-c":                   "> Authorization: Bearer …",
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
