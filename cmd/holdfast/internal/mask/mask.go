// Package mask hides the parts of URLs that may hold an access key.
//
//	mask.URL("https://user:password@rpc.example/v3/key") // https://rpc.example/****
//
// Masking a masked value changes nothing, so the reports of other replicas can be masked again, and then compared.
package mask

import (
	"cmp"
	"net/url"
	"regexp"
	"slices"
	"strings"
)

// Hidden stands for what was masked.
const Hidden = "****"

// urlParts splits a URL into scheme, user, host, path, and query with fragment. Unlike url.Parse it never fails, so a
// password with an unescaped space or percent sign is found too.
var urlParts = regexp.MustCompile(`(?s)^(\s*[a-zA-Z][a-zA-Z0-9+.-]*:(?://)?)([^/?#]*@)?([^/?#]*)([^?#]*)(.*)$`)

// plainPaths are the paths of a server that hold no key. The last one is OTLP's default.
var plainPaths = []string{"", "v1/traces"}

// plainOptions are the options of a bucket's URL that hold no key, unless their value is a URL. A joining replica
// copies them from a member's masked configuration.
var plainOptions = strings.Fields(`
	prefix create_dir dir_file_mode metadata no_tmp_dir
	accelerate anonymous awssdk disable_https dualstack endpoint fips hostname_immutable kmskeyid profile region role
	rate_limiter_capacity request_checksum_calculation response_checksum_validation s3ForcePathStyle ssetype
	use_path_style cdn domain localemu protocol storage_account`)

// URL masks a value if it is a URL. A server's URL keeps its scheme and host. A bucket's also keeps its path and its
// known options.
func URL(value string) string {
	masked, _ := split(value)
	return masked
}

// split returns a masked URL, and the parts that it hides.
func split(value string) (masked string, hidden []string) {
	m := urlParts.FindStringSubmatch(value)
	if m == nil || !strings.Contains(value, "://") && !strings.Contains(value, "?") {
		return value, nil
	}
	scheme, user, host, path, query := m[1], m[2], m[3], m[4], m[5]
	server := slices.Contains([]string{"http", "https", "ws", "wss"}, strings.ToLower(strings.Trim(scheme, " :/")))
	switch {
	case strings.Contains(user+host, ":") && strings.Contains(path+query, "@"):
		// A password may have an unescaped slash, and then its first part looks like a port.
		return scheme + Hidden, []string{user + host + path + query, user, path, query}
	case server && user+query == "" && slices.Contains(plainPaths, strings.Trim(path, "/")):
		return value, nil
	case server:
		return scheme + host + "/" + Hidden, []string{user, path, query}
	}
	if query != "" {
		query, hidden = splitOptions(query[1:])
	}
	if user != "" {
		user, hidden = Hidden+"@", append(hidden, user)
	}
	return scheme + user + host + path + query, hidden
}

func splitOptions(query string) (masked string, hidden []string) {
	options := strings.Split(query, "&")
	for i, option := range options {
		name, escaped, _ := strings.Cut(option, "=")
		value, err := url.QueryUnescape(escaped)
		shown, parts := split(value)
		_, malformed := url.Parse(shown) // as when an unescaped & has cut a password
		switch {
		case !slices.Contains(plainOptions, name):
			options[i], hidden = Hidden, append(hidden, option, value)
		case err != nil || strings.ContainsAny(shown, "@#") || malformed != nil && strings.Contains(shown, "://"):
			options[i], hidden = name+"="+Hidden, append(hidden, escaped, value)
		case shown != value:
			options[i], hidden = name+"="+shown, append(hidden, parts...)
		}
	}
	return "?" + strings.Join(options, "&"), hidden
}

// urlInText matches a URL without the punctuation that follows it.
var urlInText = regexp.MustCompile("[a-zA-Z][a-zA-Z0-9+.-]*://[^\\s\"`]*[^\\s\"`'.,:;)\\]}]")

// shortestKey keeps a hidden part such as "/v1" from being replaced in unrelated words.
const shortestKey = 8

// Text masks the URLs in a text. It also removes the hidden parts of the known URLs wherever they stand, because the
// error of a server or a library may quote a part alone.
func Text(text string, known ...string) string {
	var parts []string
	for _, value := range known {
		masked, hidden := split(value)
		text, parts = strings.ReplaceAll(text, value, masked), append(parts, hidden...)
	}
	slices.SortFunc(parts, func(a, b string) int { return cmp.Compare(len(b), len(a)) }) // one may contain another
	for _, part := range parts {
		if part = strings.Trim(part, "/?@"); len(part) >= shortestKey {
			text = strings.ReplaceAll(text, part, Hidden)
		}
	}
	return urlInText.ReplaceAllStringFunc(text, URL)
}
