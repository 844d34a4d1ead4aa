package flight

import (
	"context"
	"maps"
	"slices"
	"strconv"

	"github.com/apache/arrow-go/v18/arrow/flight"
	pb "github.com/apache/arrow-go/v18/arrow/flight/gen/flight"

	"dorisgo/doriserr"
	vars "dorisgo/fe/session"
	"dorisgo/sql/token"
)

// The options that Flight SQL names. All others are session variables.
const (
	catalogOption = "catalog"
	schemaOption  = "schema"
)

// SetSessionOptions implements flightsql.Server.
func (*commands) SetSessionOptions(ctx context.Context, r *flight.SetSessionOptionsRequest) (*flight.SetSessionOptionsResult, error) {
	reply := &flight.SetSessionOptionsResult{Errors: map[string]*flight.SetSessionOptionsResultError{}}
	return reply, inSession(ctx, func(ctx context.Context, s *session) error {
		for _, name := range slices.Sorted(maps.Keys(r.GetSessionOptions())) {
			switch err := s.setOption(ctx, name, r.SessionOptions[name]); {
			case err == nil:
			case doriserr.Is(err, doriserr.UnknownVariable):
				reply.Errors[name] = &flight.SetSessionOptionsResultError{Value: flight.SetSessionOptionsResultErrorInvalidName}
			case isClientError(err):
				reply.Errors[name] = &flight.SetSessionOptionsResultError{Value: flight.SetSessionOptionsResultErrorInvalidValue}
			default:
				return err
			}
		}
		return nil
	})
}

func (s *session) setOption(ctx context.Context, name string, v *flight.SessionOptionValue) error {
	switch name {
	case catalogOption:
		if v.GetOptionValue() != nil && v.GetStringValue() != catalogName {
			return doriserr.New(doriserr.UnknownDatabase, "the only catalog is %s", catalogName)
		}
		return nil
	case schemaOption:
		return s.exec.UseDB(ctx, v.GetStringValue())
	}
	variable, err := vars.Lookup(name)
	if err != nil {
		return err
	}
	var literal string
	switch v := v.GetOptionValue().(type) {
	case nil:
		literal = "DEFAULT"
	case *pb.SessionOptionValue_BoolValue:
		literal = strconv.FormatBool(v.BoolValue)
	case *pb.SessionOptionValue_Int64Value:
		literal = strconv.FormatInt(v.Int64Value, 10)
	case *pb.SessionOptionValue_DoubleValue:
		literal = strconv.FormatFloat(v.DoubleValue, 'f', -1, 64)
	case *pb.SessionOptionValue_StringValue:
		literal = string(token.AppendString(nil, []byte(v.StringValue), s.exec.Status().NoBackslashEscapes))
	default:
		return doriserr.New(doriserr.WrongVariableValue, "no variable takes a list")
	}
	return s.runOwn("SET SESSION " + variable.Name + " = " + literal)
}

// GetSessionOptions implements flightsql.Server. Variables have the texts of SHOW VARIABLES.
func (*commands) GetSessionOptions(ctx context.Context, _ *flight.GetSessionOptionsRequest) (*flight.GetSessionOptionsResult, error) {
	reply := &flight.GetSessionOptionsResult{SessionOptions: map[string]*flight.SessionOptionValue{}}
	add := func(name, text string) {
		reply.SessionOptions[name] = &flight.SessionOptionValue{OptionValue: &pb.SessionOptionValue_StringValue{StringValue: validText(text)}}
	}
	return reply, inSession(ctx, func(_ context.Context, s *session) error {
		for _, row := range s.exec.User().Vars.Show() {
			add(row.Name, row.Value)
		}
		if add(catalogOption, catalogName); s.exec.DB() != "" {
			add(schemaOption, s.exec.DB())
		}
		return nil
	})
}
