package warning

// Kind describes a code.
type Kind struct {
	Code    Code
	Class   Class
	Meaning string
}

var kinds = map[Code]Kind{}

// Define declares a code.
func Define(code Code, class Class, meaning string) Code {
	kinds[code] = Kind{code, class, meaning}
	return code
}
