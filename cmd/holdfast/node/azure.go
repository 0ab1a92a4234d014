package node

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"strconv"
	"strings"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore/policy"
	"github.com/Azure/azure-sdk-for-go/sdk/azidentity"
	azcontainer "github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/container"
	"gocloud.dev/blob"
	"gocloud.dev/blob/azureblob"
)

// azureOpener opens azblob://CONTAINER with the driver's parameters and environment variables. The driver's own opener
// cannot choose the version of the API. It also takes only Azure's public domains and plain HTTP on loopback, which
// leaves out private endpoints, Azure Stack, and an emulator on another host.
type azureOpener struct{}

// OpenBucketURL implements blob.BucketURLOpener.
func (azureOpener) OpenBucketURL(ctx context.Context, u *url.URL) (*blob.Bucket, error) {
	endpoint, err := azureEndpoint(*azureblob.NewDefaultServiceURLOptions(), u.Query())
	if err != nil {
		return nil, fmt.Errorf("find Azure's endpoint: %w", err)
	}
	client, err := azureClient(endpoint, u.Host)
	if err != nil {
		return nil, fmt.Errorf("make Azure's client: %w", err)
	}
	return azureblob.OpenBucket(ctx, client, nil)
}

// azureEndpoint returns the URL of the storage account. The parameters override the environment.
func azureEndpoint(environment azureblob.ServiceURLOptions, parameters url.Values) (*url.URL, error) {
	chosen := environment
	texts := map[string]*string{
		"domain": &chosen.StorageDomain, "protocol": &chosen.Protocol, "storage_account": &chosen.AccountName,
	}
	switches := map[string]*bool{"cdn": &chosen.IsCDN, "localemu": &chosen.IsLocalEmulator}
	for name, values := range parameters {
		var err error
		switch {
		case len(values) > 1:
			err = errors.New("it is given more than once")
		case texts[name] != nil:
			*texts[name] = values[0]
		case switches[name] != nil:
			*switches[name], err = strconv.ParseBool(values[0])
		default:
			err = errors.New("there is no such parameter")
		}
		if err != nil {
			return nil, fmt.Errorf("parameter %q: %w", name, err)
		}
	}
	endpoint, err := accountURL(chosen)
	if err != nil || chosen.SASToken == "" {
		return endpoint, err
	}
	// Whoever receives the token can use it, so it goes only to the origin that its environment names.
	own, err := accountURL(environment)
	if err != nil {
		return nil, err
	}
	if own.Scheme != endpoint.Scheme || !strings.EqualFold(own.Host, endpoint.Host) {
		return nil, errors.New("with AZURE_STORAGE_SAS_TOKEN, the URL's parameters must not name another endpoint")
	}
	endpoint.RawQuery = chosen.SASToken
	return endpoint, nil
}

// accountURL returns an account's URL without a token. An emulator has the account in its path, and a CDN nowhere.
func accountURL(o azureblob.ServiceURLOptions) (*url.URL, error) {
	protocol, place := cmp.Or(o.Protocol, "https"), cmp.Or(o.StorageDomain, "blob.core.windows.net")
	switch {
	case o.AccountName == "":
		return nil, errors.New("no account is named: set AZURE_STORAGE_ACCOUNT")
	case protocol != "https" && protocol != "http":
		return nil, fmt.Errorf("the protocol is %q; must be https or http", protocol)
	case o.IsLocalEmulator, strings.HasPrefix(place, "localhost"), strings.HasPrefix(place, "127.0.0.1"):
		place += "/" + o.AccountName
	case !o.IsCDN:
		place = o.AccountName + "." + place
	}
	return url.Parse(protocol + "://" + place)
}

// azureClient makes a container's client with the first credentials that the environment has: an account's key, the
// token in the endpoint, a connection string, or else an identity.
func azureClient(endpoint *url.URL, name string) (*azcontainer.Client, error) {
	options := &azcontainer.ClientOptions{}
	options.PerCallPolicies = []policy.Policy{azureAPIVersion{}}
	address := endpoint.JoinPath(name).String()
	if account, key := os.Getenv("AZURE_STORAGE_ACCOUNT"), os.Getenv("AZURE_STORAGE_KEY"); account != "" && key != "" {
		credential, err := azcontainer.NewSharedKeyCredential(account, key)
		if err != nil {
			return nil, fmt.Errorf("read AZURE_STORAGE_KEY: %w", err)
		}
		return azcontainer.NewClientWithSharedKeyCredential(address, credential, options)
	}
	if endpoint.RawQuery != "" {
		return azcontainer.NewClientWithNoCredential(address, options)
	}
	connection := cmp.Or(os.Getenv("AZURE_STORAGE_CONNECTION_STRING"), os.Getenv("AZURE_STORAGEBLOB_CONNECTIONSTRING"))
	if connection != "" {
		return azcontainer.NewClientFromConnectionString(connection, name, options)
	}
	identity, err := azidentity.NewDefaultAzureCredential(nil)
	if err != nil {
		return nil, fmt.Errorf("find an identity: %w", err)
	}
	return azcontainer.NewClient(address, identity, options)
}

// azureAPIVersion makes every request ask for a fixed version of the API. The library asks for the newest, and a server
// refuses a version that it does not know yet, as Azurite does. An archive needs nothing of the later ones.
type azureAPIVersion struct{}

// Do implements policy.Policy.
func (azureAPIVersion) Do(r *policy.Request) (*http.Response, error) {
	r.Raw().Header["x-ms-version"] = []string{"2026-06-06"} // the library's own spelling of the key
	return r.Next()
}
