package duck

/*
// For interrupt_linux.cc.
#cgo LDFLAGS: -Wl,--allow-multiple-definition
*/
import "C"
