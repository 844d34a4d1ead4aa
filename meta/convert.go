package meta

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strings"
)

// converters makes the functions between a struct of this package and its protobuf message. They
// copy each field to the one of the same name, whatever its case. Integers and named types are
// converted, nested structs and slices of them followed. A struct tag changes that:
//
//	wire:"-"          the field is not on the wire
//	wire:"Other"      the message's field has another name
//	wire:",omitzero"  a zero struct is no message, rather than an empty one
//	wire:",required"  no message is a pointer to a zero struct, rather than nil
//
// It is for package variables, and panics if a field on either side has no counterpart: a
// forgotten field stops every test, and is never silently dropped from the log.
func converters[G, P any]() (toPB func(G) P, fromPB func(P) G) {
	g, p := reflect.TypeFor[G](), reflect.TypeFor[P]()
	return convertFunc[G, P](g, p), convertFunc[P, G](p, g)
}

// convertFunc converts between two types, which are From and To or implement them.
func convertFunc[From, To any](from, to reflect.Type) func(From) To {
	convert := converterFor(from, to)
	return func(src From) To {
		dst := reflect.New(to).Elem()
		convert(dst, reflect.ValueOf(src))
		return dst.Interface().(To)
	}
}

// converter sets dst, which is zero, from src.
type converter func(dst, src reflect.Value)

type conversion struct{ from, to reflect.Type }

// knownConverters starts with those written by hand, where a struct and its message differ in
// shape. It is complete once the package is initialized.
var knownConverters = func() map[conversion]converter {
	known := map[conversion]converter{}
	byHand(known, partitionToPB, partitionFromPB)
	byHand(known, partitioningToPB, partitioningFromPB)
	byHand(known, spanToPB, spanFromPB)
	byHand(known, grantToPB, grantFromPB)
	byHand(known, ownerToPB, ownerFromPB)
	byHand(known, idToPB, idFromPB)
	return known
}()

func byHand[G, P any](known map[conversion]converter, toPB func(G) P, fromPB func(P) G) {
	g, p := reflect.TypeFor[G](), reflect.TypeFor[P]()
	known[conversion{g, p}] = func(dst, src reflect.Value) { dst.Set(reflect.ValueOf(toPB(src.Interface().(G)))) }
	known[conversion{p, g}] = func(dst, src reflect.Value) { dst.Set(reflect.ValueOf(fromPB(src.Interface().(P)))) }
}

func converterFor(from, to reflect.Type) converter {
	key := conversion{from, to}
	if knownConverters[key] == nil {
		// A type may contain itself, as a Table does through its Rewrite.
		knownConverters[key] = func(dst, src reflect.Value) { knownConverters[key](dst, src) }
		knownConverters[key] = newConverter(from, to)
	}
	return knownConverters[key]
}

func newConverter(from, to reflect.Type) converter {
	switch {
	case from == to:
		return reflect.Value.Set
	case isInteger(from) && isInteger(to), from.Kind() == to.Kind() && from.ConvertibleTo(to):
		return func(dst, src reflect.Value) { dst.Set(src.Convert(to)) }
	case from.Kind() == reflect.Pointer:
		convert := converterFor(from.Elem(), to)
		return func(dst, src reflect.Value) {
			if !src.IsNil() {
				convert(dst, src.Elem())
			}
		}
	case to.Kind() == reflect.Pointer:
		convert := converterFor(from, to.Elem())
		return func(dst, src reflect.Value) {
			dst.Set(reflect.New(to.Elem()))
			convert(dst.Elem(), src)
		}
	case from.Kind() == reflect.Slice && to.Kind() == reflect.Slice:
		convert := converterFor(from.Elem(), to.Elem())
		return func(dst, src reflect.Value) {
			if src.Len() > 0 {
				dst.Set(reflect.MakeSlice(to, src.Len(), src.Len()))
			}
			for i := range src.Len() {
				convert(dst.Index(i), src.Index(i))
			}
		}
	case from.Kind() == reflect.Struct && to.Kind() == reflect.Struct:
		return structConverter(from, to)
	}
	panic(fmt.Sprintf("meta: cannot convert %v to %v", from, to))
}

func isInteger(t reflect.Type) bool { return reflect.Int <= t.Kind() && t.Kind() <= reflect.Uint64 }

func structConverter(from, to reflect.Type) converter {
	var fields []converter
	targets := wireFields(to)
	for _, f := range wireFields(from) {
		i := slices.IndexFunc(targets, func(t wireField) bool { return strings.EqualFold(t.name, f.name) })
		if i < 0 {
			panic(fmt.Sprintf("meta: %v.%s has no counterpart in %v", from, f.name, to))
		}
		t := targets[i]
		targets = slices.Delete(targets, i, i+1)
		convert := converterFor(f.typ, t.typ)
		fields = append(fields, func(dst, src reflect.Value) {
			dst, src = dst.Field(t.index), src.Field(f.index)
			switch {
			case f.option == "omitzero" && src.IsZero():
			case t.option == "required" && src.IsNil():
				convert(dst, reflect.New(f.typ.Elem()))
			default:
				convert(dst, src)
			}
		})
	}
	if len(targets) > 0 {
		panic(fmt.Sprintf("meta: %v.%s has no counterpart in %v", to, targets[0].name, from))
	}
	return func(dst, src reflect.Value) {
		for _, convert := range fields {
			convert(dst, src)
		}
	}
}

type wireField struct {
	index        int
	typ          reflect.Type
	name, option string
}

// wireFields are the fields of a struct, or of a message, that the other one must have.
func wireFields(t reflect.Type) (fields []wireField) {
	isCommand := reflect.PointerTo(t).Implements(reflect.TypeFor[Command]())
	for i := range t.NumField() {
		f := t.Field(i)
		name, option, _ := strings.Cut(f.Tag.Get("wire"), ",")
		if !f.IsExported() || name == "-" || isCommand && (f.Name == "RequestID" || f.Name == "WallMs") {
			continue
		}
		fields = append(fields, wireField{i, f.Type, cmp.Or(name, f.Name), option})
	}
	return fields
}
