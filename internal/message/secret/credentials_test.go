package secret

import (
	"strings"
	"testing"
)

func TestCredentialsAreFoundAndHidden(t *testing.T) {
	for form, value := range map[string]string{ // with … in the place of the value
		"DB_PASSWORD=…; ./deploy.sh": "DATABASE12345", "PGPASSWORD=… psql": "swordfish", "DB_PASSWORD_PROD=… x": "hunter2", "x --password '…' -v": "a@b",
		"./x --token …": "abc", "mysql -uroot -p… shop": "root", "curl -u … https://ci": "ci:pw", `curl -H "Authorization: Bearer …" x`: "abc",
		"docker login -u ci -p … hub": "pw", "helm upgrade --set db.password=… x": "pw", "JWT_SECRET=… ./x": "8f3a9c1dE77b", "OSS_ACCESS_KEY=… x": "abcdef",
		"https://oapi.dingtalk.com/robot/send?access_token=…": "abc", "https://qyapi.weixin.qq.com/cgi-bin/webhook/send?key=…": "693a91f6-7aae-4bc4",
		"https://hooks.slack.com/…": "services/T000/B000/XXXX", "https://open.feishu.cn/open-apis/bot/v2/hook/…": "abc",
		"https://ci:…@jenkins/job/a/build": "pw", "git clone https://…@git/a": "ghp4f8aQ91zXc", "migrate -database 'shop:…@tcp(db)/shop'": "pw",
		"https://a:…@ci/build?token=…&b=1": "pw",
	} {
		text := strings.ReplaceAll(form, mask, value)
		if got := HideCredentials(text); !HasCredential(text) || got != form {
			t.Errorf("%q: got %v and %q, want a credential and %q", text, HasCredential(text), got, form)
		}
	}
}

func TestNamesAndReferencesAreNoCredentials(t *testing.T) {
	for _, text := range []string{
		"./deploy.sh", "deploy/kubernetes/set-image.sh registry.example -n shop", "git push ssh://git@git.example/shop", "rsync a deploy@host:/srv",
		`DB_PASSWORD="$PW" ./x --token $token`, "TOKEN=$(cat /run/token) x", "TOKEN=`vault read a` x", `curl -u "ci:$TOKEN" -H "Authorization: Bearer $TOKEN" x`,
		"curl -u ci https://ci", `mysql -p"$PW" shop`, "psql postgres://shop:${PW}@db/shop", "docker login -u ci --password-stdin hub",
		"./x --secret db-credentials", "helm upgrade --set auth.existingSecret=shop-db-v2 --set image.pullSecret=regcred shop .", "SECRET_NAME=db x", "K8S_SECRET=prod/shopDatabase x",
		"kubectl create secret generic db --from-file=password=./db.txt", "docker build --secret id=npm,src=.npmrc .", "SSH_KEY=~/.ssh/id_ed25519 x", "SSH_KEY=id_ed25519 x",
		"GOOGLE_APPLICATION_CREDENTIALS=sa.json x", "USE_TOKEN=true CACHE_KEY=v2 x", "TOKEN_TTL=1h PASSWORD_MIN_LENGTH=8 x", "TOKEN_URL=https://id.example/oauth x", "x --token-env CI_TOKEN --password DB_PASSWORD",
		"DB_PASSWORD_SECRET=shop-db x", "x --secret arn:aws:secretsmanager:eu-west-1:123456789012:secret:db-a1B2c3", "echo 中文 … --secret db",
		"https://ci:$(CI_TOKEN)@jenkins/build?token=$(BUILD_TOKEN)&key=order", "https://$(USER):$(PW)@ci/", "https://hooks.slack.com/services/$(HOOK)", "http://{{host}}:8080/ready",
	} {
		if HasCredential(text) {
			t.Errorf("%q: got a credential: %q", text, HideCredentials(text))
		}
	}
}

func TestHideCredentialsHidesNoCommand(t *testing.T) {
	for _, text := range []string{"TOKEN=a&reboot", "password: a; reboot", "x --token 'a b'", "TOKEN=a \x1b[2Kreboot"} {
		if got := HideCredentials(text); got != text {
			t.Errorf("got %q, want %q", got, text)
		}
	}
}
