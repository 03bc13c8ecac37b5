package settings

import (
	"slices"
	"strings"
)

// Signing says when requests to S3 are signed with credentials.
type Signing int

// The values of CredentialsProvider.
const (
	SignAlways     Signing = iota
	SignIfPossible         // Hadoop's list of providers has the anonymous one after others
	SignNever
)

// CredentialsProvider is the setting of S3 for public buckets. Read it with OfBucket.
var CredentialsProvider = New(Declaration{
	Key: "fs.s3a.aws.credentials.provider", Type: "varchar", Example: "anonymous", Wrong: "com.example.Provider",
	Doc:    "anonymous sends requests to S3 without credentials, for public buckets",
	Wanted: "anonymous or default, or Hadoop's classes for them",
}, parseSigning)

func parseSigning(text string) (Signing, bool) {
	classes := strings.Split(strings.ToLower(text), ",")
	for i, class := range classes {
		class = strings.TrimSpace(class[strings.LastIndexByte(class, '.')+1:])
		class, _, _ = strings.Cut(class, "credentialsprovider")
		classes[i] = strings.TrimSuffix(class, "aws")
	}
	switch {
	case classes[0] == "anonymous":
		return SignNever, true
	case slices.Contains(classes, "anonymous"):
		return SignIfPossible, true
	}
	return SignAlways, slices.Contains(classes, "default")
}
