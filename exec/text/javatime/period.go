package javatime

// Period returns the seconds of a day, an hour, a minute or a second if AppendLocal writes the same text throughout
// each. Otherwise it returns 0.
func (f *Format) Period() int64 {
	if f.zoned || f.simple {
		return 0
	}
	period := int64(86400)
	for i := range f.items {
		switch it := &f.items[i]; it.kind {
		case literal, separators, optional:
		case number, writeOnly, reduced, name:
			period = min(period, it.field.period())
		default:
			return 0
		}
	}
	return period
}

func (f field) period() int64 {
	switch f {
	case era, yearOfEra, year, weekYear, isoWeekYear, quarter, month, week, isoWeek, dayOfYear, dayOfMonth, dayOfWeek:
		return 86400
	case ampm, clockHour12, hour12, clockHour, hour:
		return 3600
	case minute:
		return 60
	case second:
		return 1
	}
	return 0
}
