package sourcetest

import (
	"go/ast"
	"go/types"
	"slices"
	"testing"
)

// contextValues has the file and the key of each call of context.WithValue. No signature shows such a value, and
// its absence is no error. So what decides a result or an access belongs in an argument, and not in this list.
var contextValues = []string{
	"catalog/horizon.go: horizonKey{}",
	"catalog/tableformat/judge.go: judgeKey{}",
	"cluster/engine/sqldriver/driver.go: warningsKey{}",
	"cluster/files/rotation/scope.go: searchKey{}",
	"cluster/files/rotation/scope.go: usedKey{}",
	"cluster/server/auth/http.go: loginKey{}",
	"cluster/server/flightsql/session.go: callKey{}",
	"cluster/server/flightsql/session.go: connectionKey{}",
	"cluster/server/hiveserver2/http.go: certificateKey{}",
	"cluster/server/httpapi/abort.go: connKey{}",
	"cluster/statement/access/paths.go: outputKey{}",
	"cluster/statement/access/permit.go: loginKey{}",
	"connectors/client/awsclient/service.go: throttledKey{}",
	"connectors/client/azurename/nodes.go: coordinatorKey{}",
	"connectors/client/backoff/watch.go: watchKey{}",
	"connectors/run.go: runKey{}",
	"connectors/sheet/gsheets/credentials.go: oauth2.HTTPClient",
	"connectors/snapshot.go: snapshotKey{}",
	"connectors/stores/gcs/gcs.go: oauth2.HTTPClient",
	"connectors/stores/prefetch/kept.go: keptKey{}",
	"connectors/stores/s3/protection.go: observedKey{}",
	"connectors/stores/s3route/nodes.go: coordinatorKey{}",
	"connectors/stores/sharing/sharing.go: contextKey{}",
	"connectors/unwanted.go: unwantedKey{}",
	"connectors/uploads.go: heldUploadsKey{}",
	"exec/op/supplied/supplied.go: tablesKey{}",
	"proto/budget/budget.go: contextKey{}",
	"proto/meter/meter.go: contextKey{}",
	"proto/meter/meter.go: contextKey{}",
	"proto/progress/progress.go: contextKey{}",
	"proto/settings/settings.go: contextKey{}",
}

func TestContextValuesAreListed(t *testing.T) {
	unseen := slices.Clone(contextValues)
	sources(t, func(_, file string, f *ast.File) {
		for n := range ast.Preorder(f) {
			call, ok := n.(*ast.CallExpr)
			if !ok || types.ExprString(call.Fun) != "context.WithValue" {
				continue
			}
			value := file + ": " + types.ExprString(call.Args[1])
			if i := slices.Index(unseen, value); i >= 0 {
				unseen = slices.Delete(unseen, i, i+1)
			} else {
				t.Errorf("%q is a new value in the context: pass it as an argument, or add it to contextValues", value)
			}
		}
	})
	for _, value := range unseen {
		t.Errorf("%q is no longer used: remove it from contextValues", value)
	}
}
