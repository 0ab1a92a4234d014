package mask

import (
	"cmp"
	"fmt"
	"testing"
)

func TestURL(t *testing.T) {
	for value, want := range map[string]string{ // empty if nothing changes
		"/var/lib/a@b": "", "env:URL": "", "file:url.txt": "", "node1:7001": "", "http://[::1]:8545/": "",
		"http://h:4318/v1/traces": "", "file:///a@b?create_dir=true": "", "azblob://c/p?domain=127.0.0.1:1": "",
		"s3://b/p?region=r&endpoint=http%3A%2F%2Fh%3A1&prefix=a/": "",

		"https://u:KEY@h":                         "https://h/****",
		"HTTP://h/KEY/v1/traces":                  "HTTP://h/****",
		"wss://h?k=KEY":                           "wss://h/****",
		"http://h#KEY":                            "http://h/****",
		"http://u:K \"%E@Y@h:1":                   "http://h:1/****",
		"http://u:12/KEY@h":                       "http://****",
		"s3://u:KEY@b/p?region=r":                 "s3://****@b/p?region=r",
		"s3://b?endpoint=http://u:KEY@h&region=r": "s3://b?endpoint=http://h/****&region=r",
		"s3://b?endpoint=http%3A%2F%2Fh%2FKEY":    "s3://b?endpoint=http://h/****",
		"s3://b?endpoint=http://u:KE&Y@h":         "s3://b?endpoint=****&****",
		"s3://b?endpoint=http://u:K%Y@h":          "s3://b?endpoint=****",
		"s3://b?endpoint=u:KEY@h":                 "s3://b?endpoint=****",
		"s3:b?token=KEY":                          "s3:b?****",
		"azblob://c?sig=KEY&protocol=https":       "azblob://c?****&protocol=https",
	} {
		want = cmp.Or(want, value)
		if got := URL(value); got != want || URL(got) != got {
			t.Errorf("%s: %s, and then %s; want %s", value, got, URL(got), want)
		}
		const form = "open %s: refused"
		if got := Text(fmt.Sprintf(form, value), value); got != fmt.Sprintf(form, want) {
			t.Errorf("%s: %s", value, got)
		}
	}
}

func TestText(t *testing.T) {
	known := []string{"s3://b?endpoint=http://h/long-token", "http://h/v1"}
	for text, want := range map[string]string{
		`Put "http://o/KEY": EOF`:               `Put "http://o/****": EOF`,
		"[http://a/KEY, ws://u:KEY@b] (s3://b)": "[http://a/****, ws://b/****] (s3://b)",
		"no route /long-token/b in /v1":         "no route /****/b in /v1",
	} {
		if got := Text(text, known...); got != want {
			t.Errorf("%s, want %s", got, want)
		}
	}
}
