package funcs

import "reflect"

// HintTexts returns every hint of NoFunction that is not by likeness.
func HintTexts() []string {
	var all []string
	for _, hint := range internalNames {
		all = append(all, hint)
	}
	for _, s := range foreignNames {
		all = append(all, s.here)
	}
	return all
}

// AllScalars yields the scalar functions of both dialects and of plans, with the titles of their families.
func AllScalars(yield func(*Scalar, string) bool) {
	for _, family := range scalarFamilies() {
		for _, f := range family.list {
			if !yield(&f, family.title) {
				return
			}
		}
	}
}

// MayKeepOrder reports whether f declares an order other than unordered.
func MayKeepOrder(f *Scalar) bool {
	return f.Traits.Order != nil && reflect.ValueOf(f.Traits.Order).Pointer() != reflect.ValueOf(unordered).Pointer()
}

// IsWrongCount reports whether err says that a function takes another number of arguments.
func IsWrongCount(err error) bool { return err != nil && wrongCount.MatchString(err.Error()) }
