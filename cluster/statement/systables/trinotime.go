package systables

import (
	"bytes"
	"slices"
)

// TrinoFraction pads the fractional seconds of the time in text[start:] to a multiple of three digits, and then pads or
// truncates them to between least and most digits. A trailing time zone is preserved.
func TrinoFraction(text []byte, start, least, most int) []byte {
	const zeros = ".000000000"
	point := start + bytes.IndexByte(text[start:], ':') + len(":04:05")
	if point == len(text) || text[point] != '.' {
		return slices.Insert(text, point, []byte(zeros)[:1+least]...)
	}
	end := point + 1
	for end < len(text) && '0' <= text[end] && text[end] <= '9' {
		end++
	}
	has := end - point - 1
	wanted := min(max((has+2)/3*3, least), most)
	if has >= wanted {
		return slices.Delete(text, end-(has-wanted), end)
	}
	return slices.Insert(text, end, []byte(zeros)[1:1+wanted-has]...)
}
