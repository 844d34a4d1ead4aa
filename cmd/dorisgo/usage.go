package main

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"dorisgo/internal/spell"
)

// checkUsage has c and the commands below it refuse a wrong command line as a usageError. By
// itself, cobra prints help for the name of no command, as if all were well.
func checkUsage(c *cobra.Command) {
	for _, sub := range c.Commands() {
		checkUsage(sub)
	}
	check := c.Args
	if c.HasSubCommands() {
		check = knownCommand
		c.DisableFlagsInUseLine = true
		c.RunE = func(c *cobra.Command, _ []string) error { return c.Help() }
	}
	c.Args = func(c *cobra.Command, args []string) error {
		var err error
		if check != nil {
			err = check(c, args)
		}
		if err = cmp.Or(err, c.ValidateRequiredFlags(), c.ValidateFlagGroups()); err != nil {
			return usageError{fmt.Errorf("%w (see %s --help)", err, c.CommandPath())}
		}
		return nil
	}
}

// knownCommand refuses what is left after c's name, as no command below c has that name.
func knownCommand(c *cobra.Command, args []string) error {
	if len(args) == 0 {
		return nil
	}
	var commands []string
	for _, sub := range c.Commands() {
		if sub.IsAvailableCommand() {
			commands = append(commands, sub.Name())
		}
	}
	return fmt.Errorf("there is no command %s %s%s", c.CommandPath(), args[0], suggest(args[0], commands))
}

// flagError adds what may have been meant to the error of a flag that c does not have.
func flagError(c *cobra.Command, err error) error {
	if c.HasSubCommands() { // whose flags are unknown if the command's name is
		err = cmp.Or(knownCommand(c, c.Flags().Args()), err)
	}
	unknown, ok := errors.AsType[*pflag.NotExistError](err)
	if !ok {
		return usageError{err}
	}
	var flags []string
	c.Flags().VisitAll(func(f *pflag.Flag) {
		if !f.Hidden {
			flags = append(flags, "--"+f.Name)
		}
	})
	// A long flag with one dash arrives as a row of short ones.
	typed, _, _ := strings.Cut(cmp.Or(unknown.GetSpecifiedShortnames(), unknown.GetSpecifiedName()), "=")
	if near := suggest("--"+typed, flags); near != "" && len(typed) > 1 {
		return usageError{fmt.Errorf("%w%s", err, near)}
	}
	return usageError{fmt.Errorf("%w (see %s --help)", err, c.CommandPath())}
}

// suggest is spell.Suggest, for which a name may also have been cut short.
func suggest(typed string, names []string) string {
	if i := slices.IndexFunc(names, func(name string) bool { return strings.HasPrefix(name, typed) }); i >= 0 {
		typed = names[i]
	}
	return spell.Suggest(typed, names)
}

// spellOutHost turns the -h HOST and -hHOST of MySQL's clients into --host. A flag cannot do that,
// since -h without a value asks for help.
func spellOutHost(root *cobra.Command, args []string) []string {
	c, _, err := root.Find(args)
	if err != nil || c.Flags().Lookup("host") == nil {
		return args
	}
	args = slices.Clone(args)
	for i := 0; i < len(args) && args[i] != "--"; i++ {
		switch host, is := strings.CutPrefix(args[i], "-h"); {
		case takesNext(c.Flags(), args[i]):
			i++
		case !is:
		case host == "":
			if i+1 < len(args) && !strings.HasPrefix(args[i+1], "-") {
				args[i] = "--host"
			}
		case host == "elp":
			args[i] = "--help"
		case host[0] != '=':
			args[i] = "--host=" + host
		}
	}
	return args
}

// takesNext reports whether arg is a flag whose value is the next argument.
func takesNext(flags *pflag.FlagSet, arg string) bool {
	var f *pflag.Flag
	if name, long := strings.CutPrefix(arg, "--"); long {
		f = flags.Lookup(name)
	} else if len(arg) == 2 && arg[0] == '-' {
		f = flags.ShorthandLookup(arg[1:])
	}
	return f != nil && f.NoOptDefVal == ""
}
