// Package profile describes the plan and the metrics of a statement: as text for EXPLAIN and the history, and as a web page that draws the plan as the
// web UI does. The page is one file that loads nothing else. cluster/server/web/page/build.sh generates the folder named built when it builds the web
// UI.
package profile

import (
	"crypto/sha256"
	_ "embed"
	"encoding/base64"
	"encoding/json"
	"fmt"
)

//go:embed built/profile.js
var script string

//go:embed built/profile.css
var style string

// Profile describes a completed statement.
type Profile struct {
	SQL     string `json:"sql"`
	Plan    string `json:"plan"`    // as explain analyze prints stages and operators
	Summary string `json:"summary"` // one line, or ""
}

const page = `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta http-equiv="Content-Security-Policy" content="default-src 'none'; img-src data:; script-src '%s'; style-src '%s'">
<title>Profile · winnow</title>
<link rel="icon" href="data:,">
<style>%s</style>
</head>
<body>
<script type="application/json" id="profile">%s</script>
<script>%s</script>
</body>
</html>
`

// HTML returns the profile as an HTML file. Strings from p are embedded as data, never as markup.
func (p Profile) HTML() (string, error) {
	data, err := json.Marshal(p) // it writes <, > and & as escapes
	if err != nil {
		return "", err
	}
	return fmt.Sprintf(page, hash(script), hash(style), style, data, script), nil
}

// hash returns the hash of an inline script or style, in the form that a Content-Security-Policy header uses to allow it.
func hash(text string) string {
	sum := sha256.Sum256([]byte(text))
	return "sha256-" + base64.StdEncoding.EncodeToString(sum[:])
}
