package iceberg

import (
	"context"
	"encoding/json"
	"strings"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/proto/budget"
)

// Root returns the folder of the table at a location, which is that folder or a metadata file in it.
func Root(location string) string {
	if isMetadataFile(location) {
		return connectors.Parent(connectors.Parent(location))
	}
	return location
}

// FoldersIn returns the folders to which the properties of a table send its writers.
func FoldersIn[V any](properties map[string]V) (folders []string) {
	for _, kind := range []string{"data", "metadata", "object-storage", "folder-storage"} {
		if folder, _ := any(properties["write."+kind+".path"]).(string); folder != "" {
			folders = append(folders, folder)
		}
	}
	return folders
}

// ReadFolders returns the folders that a metadata file declares for its table, even if Read would refuse the table.
func (s Storage) ReadFolders(ctx context.Context, location string) (folders []string, err error) {
	var declared struct {
		Location   string         `json:"location"`
		Properties map[string]any `json:"properties"`
	}
	err = s.parse(ctx, file{what: "metadata file", location: location}, func(data []byte, memory *budget.Budget) error {
		text, err := uncompressed(data, memory)
		if err != nil {
			return err
		}
		return json.Unmarshal(text, &declared)
	})
	if declared.Location != "" {
		folders = append(folders, declared.Location)
	}
	return append(folders, FoldersIn(declared.Properties)...), err
}

// FindFolders is like ReadFolders for a location as Find takes it. Each version that may be current counts.
func (s Storage) FindFolders(ctx context.Context, location string) (folders []string, err error) {
	if isMetadataFile(location) {
		return s.ReadFolders(ctx, location)
	}
	all, hint, err := s.candidates(ctx, strings.TrimSuffix(plain(location), "/")+"/metadata/")
	for _, c := range all {
		if c.number != all[len(all)-1].number && !c.isNamedBy(hint) {
			continue
		}
		declared, err := s.ReadFolders(ctx, c.Path)
		folders = append(folders, declared...)
		if err != nil {
			return folders, err
		}
	}
	return folders, err
}
