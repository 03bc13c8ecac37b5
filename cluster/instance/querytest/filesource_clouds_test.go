package querytest

import (
	"fmt"
	"testing"
	"time"
)

const (
	azureHour  = "y=2006/m=01/d=02/h=15/m=00/"
	googleHour = "2006/01/02/15:00:00_15:"
	azureGroup = "resourceId=/SUBSCRIPTIONS/0A1B/RESOURCEGROUPS/"
	azureSite  = azureGroup + "SHOP/PROVIDERS/MICROSOFT.WEB/SITES/WEB/"
)

// putLog writes a file with one row for each hour from start. Only the middle of its path is a layout of times.
func (tr *tree) putLog(id, layout, end string, hours int) {
	for i := range hours {
		at := start.Add(time.Duration(i) * time.Hour)
		tr.put(id+at.Format(layout)+end, event(at))
	}
}

func TestCloudLogsPruneAtAnyDepth(t *testing.T) {
	const azure, google = "**/y={yyyy}/m={MM}/d={dd}/h={HH}", "**/{yyyy}/{MM}/{dd}/{HH}:*"
	for name, c := range map[string]struct {
		template, layout, end string
		ids                   []string
	}{
		"resources":      {azure, azureHour, "PT1H.json", []string{azureSite, azureSite + "SLOTS/TEST/"}},
		"date in an ID":  {azure, azureHour, "PT1H.json", []string{azureSite, azureGroup + "RG-20230105/"}},
		"inside an ID":   {azure, azureHour, "PT1H.json", []string{"", "SLOTS/TEST/"}},
		"tenants":        {azure, azureHour, "PT1H.json", []string{"tenantId=a/", "tenantId=b/"}},
		"flow logs":      {azure, azureHour, "macAddress=0D3A/PT1H.json", []string{azureSite, azureGroup + "NET/"}},
		"workspaces":     {azure, azureHour, "PT05M.json", []string{"WorkspaceResourceId=/a/", "WorkspaceResourceId=/b/"}},
		"log IDs":        {google, googleHour, "59:59_S0.json", []string{"syslog/", "cloudaudit.googleapis.com/activity/"}},
		"later arrivals": {google, googleHour, "59:59_A0:1710936000.json", []string{"syslog/", "a/b/c/"}},
	} {
		t.Run(name, func(t *testing.T) {
			tr := newTree(t, true)
			for _, id := range c.ids {
				tr.putLog(id, c.layout, c.end, 100)
			}
			tr.warns(tr.want("select count(*) from 'ROOT'"+oneHour, "2"), "skipped 194 unseen files", true)
			tr.run(fmt.Sprintf("create external table t (ts timestamp) stored as jsonfile location 'ROOT' "+
				"tblproperties ('winnow.time.column'='ts', 'winnow.layout'='%s')", c.template))
			tr.put("un/dated.json", event(start.Add(58*time.Hour)))
			tr.wantWithin(45, "select count(*) from t"+oneHour, "3")
			tr.wantWithin(100, "select max(ts) from t", "2024-03-05 03:30:00")
			tr.want("select count(*) from t", "201")
		})
	}
}

func TestResourcesBesideTheColumnsPrune(t *testing.T) {
	tr := newTree(t, true)
	tr.putLog(azureSite, azureHour, "PT1H.json", 2)
	tr.putLog(azureGroup+"BLOG/PROVIDERS/MICROSOFT.WEB/SITES/WEB/", azureHour, "PT1H.json", 2)
	tr.run("create external table t like file 'ROOT'")
	tr.run("alter table t set tblproperties ('winnow.time.column'='ts')")
	for _, id := range []string{azureSite + "SLOTS/TEST/", "resourceId=/SUBSCRIPTIONS/0A1B/", "resourceId=/TENANTS/A/"} {
		tr.putLog(id, azureHour, "PT1H.json", 100)
	}
	tr.wantWithin(60, "select folder, count(*) from t"+oneHour+" group by 1 order by 1", "SHOP | 1", "NULL | 2")
}

func TestStaleTelemetryIsFound(t *testing.T) {
	const app = azureGroup + "SHOP/PROVIDERS/MICROSOFT.INSIGHTS/COMPONENTS/APP/"
	tr := newTree(t, false)
	tr.putLog(app, azureHour, "PT1H.json", 200)
	tr.put(app+"y=2024/m=03/d=05/h=09/m=00/PT1H.json", event(start.Add(58*time.Hour)))
	tr.warns(tr.want("select count(*) from 'ROOT'"+oneHour, "2"), notice, true)
}
