package secret

import "context"

type publicKey struct{}

// WithPublic returns a context that carries texts which are known to be no secrets: the services and the versions of
// a release. The code that cleans the output of a command or a request passes them to [HideWithEnv].
func WithPublic(ctx context.Context, texts []string) context.Context {
	return context.WithValue(ctx, publicKey{}, texts)
}

// Public returns the texts of [WithPublic].
func Public(ctx context.Context) []string {
	texts, _ := ctx.Value(publicKey{}).([]string)
	return texts
}
