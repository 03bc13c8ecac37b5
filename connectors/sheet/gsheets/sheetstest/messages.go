package sheetstest

// The requests of the Sheets API v4 that the server understands. They are declared separately from the client's messages, so that a wrong name in the
// client fails a test.

// Metadata is a developer metadata entry of the spreadsheet.
type Metadata struct {
	MetadataID    int64  `json:"metadataId"`
	MetadataKey   string `json:"metadataKey"`
	MetadataValue string `json:"metadataValue"`
}

type dataFilter struct{ DeveloperMetadataLookup Metadata }

type request struct {
	CreateDeveloperMetadata *struct{ DeveloperMetadata Metadata }
	DeleteDeveloperMetadata *struct{ DataFilter dataFilter }
	AppendDimension         *struct{ SheetID, Length int64 }
	AppendCells             *appendCells
	AddSheet                *struct {
		Properties struct {
			SheetID        int64
			Title          string
			GridProperties struct{ RowCount, ColumnCount int64 }
		}
	}
}

type appendCells struct {
	SheetID int64
	Rows    []struct{ Values []cell }
}

// Format is the format of a cell.
type Format struct {
	NumberFormat struct {
		Type    string `json:"type,omitempty"`
		Pattern string `json:"pattern,omitempty"`
	} `json:"numberFormat,omitzero"`
	HorizontalAlignment string `json:"horizontalAlignment,omitempty"`
}

type cell struct {
	UserEnteredFormat Format
	UserEnteredValue  *struct {
		FormulaValue, StringValue *string
		NumberValue               *float64
		BoolValue                 *bool
	}
}
