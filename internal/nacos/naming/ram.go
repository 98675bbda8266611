package naming

import (
	"cmp"
	"errors"
	"os"

	"github.com/nacos-group/nacos-sdk-go/v2/common/constant"
	"github.com/nacos-group/nacos-sdk-go/v2/common/security"
)

// defaultRoleSessionName is the default name of a session with a role. Kubernetes on Alibaba Cloud sets the
// other variables of a role but not this one, and nacos-sdk-go then ignores the role.
const defaultRoleSessionName = "bluegreen"

// RAMConfigWithDefaults returns a copy of Alibaba Cloud's credentials with the defaults; nil for nil. It returns
// an error for settings that nacos-sdk-go v2.3.6 would ignore. It sends no requests.
func RAMConfigWithDefaults(given *constant.RamConfig, accessKey string) (*constant.RamConfig, error) {
	if given == nil {
		return nil, nil
	}
	ram := *given
	has := func(field, variable string) bool { return security.GetNacosProperties(field, variable) != "" }
	hasRole := has(ram.RoleArn, security.ROLE_ARN_KEY)
	switch {
	case hasRole && (!has(ram.OIDCProviderArn, security.OIDC_PROVIDER_ARN_KEY) || !has(ram.OIDCTokenFilePath, security.OIDC_TOKEN_FILE_KEY)):
		return nil, errors.New("the Nacos client can assume a RAM role only through OIDC: set " + security.OIDC_PROVIDER_ARN_KEY + " and " +
			security.OIDC_TOKEN_FILE_KEY + ", or unset " + security.ROLE_ARN_KEY)
	case hasRole:
		ram.RoleSessionName = cmp.Or(ram.RoleSessionName, os.Getenv(security.ROLE_SESSION_NAME_KEY), defaultRoleSessionName)
	case !has(accessKey, security.ACCESS_KEY_ID_KEY) && !has(ram.RamRoleName, security.RAM_ROLE_NAME_KEY) &&
		!has(ram.CredentialsURI, security.CREDENTIALS_URI_KEY) && !has(ram.SecretName, security.SECRET_NAME_KEY):
		return nil, errors.New("there are no credentials: set an access key, " + security.RAM_ROLE_NAME_KEY + ", " + security.ROLE_ARN_KEY + ", " +
			security.CREDENTIALS_URI_KEY + " or " + security.SECRET_NAME_KEY)
	}
	return &ram, nil
}

// Signer returns a function that returns the headers for a request about a service, signed with the
// access key or the RAM credentials of a client. Without credentials, there are no headers.
func Signer(client constant.ClientConfig) (func(group, service string) map[string]string, error) {
	auth := security.NewRamAuthClient(client)
	if _, err := auth.Login(); err != nil {
		return nil, err
	}
	return func(group, service string) map[string]string {
		return auth.GetSecurityInfo(security.BuildNamingResource(client.NamespaceId, group, service))
	}, nil
}
