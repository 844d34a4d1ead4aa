package main

import (
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"os/signal"
	"path/filepath"
	"syscall"

	"gopkg.in/natefinch/lumberjack.v2"

	"dorisgo/conf"
	"dorisgo/internal/audit"
)

// logFile is a log that begins again at a size, and that a tool such as
// logrotate may move away: SIGHUP has it opened again. Without one SIGHUP ends
// the process, as it should when a terminal closes.
type logFile struct {
	*lumberjack.Logger
	mode   os.FileMode
	hangup chan os.Signal
}

func openLogFile(path string, mode os.FileMode, sizeMB, keep int) (*logFile, error) {
	l := &logFile{&lumberjack.Logger{Filename: path, MaxSize: sizeMB, MaxBackups: keep, LocalTime: true}, mode, make(chan os.Signal, 1)}
	if err := l.create(); err != nil {
		return nil, fmt.Errorf("cannot open a log: %w", err)
	}
	signal.Notify(l.hangup, syscall.SIGHUP)
	go func() {
		for range l.hangup {
			l.reopen()
		}
	}()
	return l, nil
}

// create makes the file and its directory if they are missing. The library makes files that nobody
// else may read, and keeps the mode of those that are there.
func (l *logFile) create() error {
	if err := os.MkdirAll(filepath.Dir(l.Filename), 0o755); err != nil {
		return err
	}
	f, err := os.OpenFile(l.Filename, os.O_CREATE|os.O_APPEND|os.O_WRONLY, l.mode)
	if err != nil {
		return err
	}
	return f.Close()
}

// reopen has the next line go to a file of the name. Its errors have no log to
// go to; the next line meets them again.
func (l *logFile) reopen() {
	_ = errors.Join(l.Logger.Close(), l.create())
}

// Close closes the file.
func (l *logFile) Close() error {
	signal.Stop(l.hangup)
	close(l.hangup)
	return l.Logger.Close()
}

// openLog makes the logger of a node, and writes the configuration's warnings to it. role is fe,
// be, or empty for a standalone.
func openLog(role string, c *conf.Logs, warnings []string) (log *slog.Logger, closeLog func(), err error) {
	var out io.Writer = os.Stderr
	closer := func() error { return nil }
	if path := c.LogFile.Get(); path != "" {
		f, err := openLogFile(path, 0o644, c.LogSizeMB.Int(), c.LogNum.Int())
		if err != nil {
			return nil, nil, configError(err)
		}
		out, closer = f, f.Close
	}
	opts := &slog.HandlerOptions{Level: logLevel{&c.LogLevel}}
	var h slog.Handler = slog.NewTextHandler(out, opts)
	if c.LogFormat.Get() == "json" {
		h = slog.NewJSONHandler(out, opts)
	}
	log = slog.New(h).With("node", role)
	if role == "" {
		log = slog.New(standaloneLog{h})
	}
	for _, w := range warnings {
		log.Warn(w)
	}
	return log, func() { logClose(slog.New(h), "the log", closer) }, nil
}

// openAudit opens the audit log, nil if there is none.
func openAudit(c *conf.Logs, log *slog.Logger) (audit.Recorder, func() error, error) {
	var out auditOutput
	if path := c.AuditFile.Get(); path != "" {
		f, err := openLogFile(path, 0o640, c.LogSizeMB.Int(), c.AuditNum.Int())
		if err != nil {
			return nil, nil, err
		}
		out.file = f
	}
	if c.AuditOut.Get() {
		signal.Ignore(syscall.SIGPIPE) // or else the node would end with the reader of its output
		out.stdout = true
	}
	if out == (auditOutput{}) {
		return nil, func() error { return nil }, nil
	}
	l := audit.New(out, c.AuditRate.Int(), log)
	return l, l.Close, nil
}

// auditOutput writes to a file, to standard output, or to both. If one of the two fails, the other still gets the lines.
type auditOutput struct {
	file   *logFile
	stdout bool
}

func (o auditOutput) Write(lines []byte) (n int, err error) {
	n = len(lines)
	if o.file != nil {
		n, err = o.file.Write(lines)
	}
	if o.stdout {
		printed, printErr := os.Stdout.Write(lines)
		n, err = min(n, printed), errors.Join(err, printErr)
	}
	return n, err
}

func (o auditOutput) Close() error {
	if o.file == nil {
		return nil
	}
	return o.file.Close()
}

// logLevel follows sys_log_level, which may change at run time.
type logLevel struct{ text *conf.Text }

// Level implements slog.Leveler.
func (l logLevel) Level() slog.Level {
	switch l.text.Get() {
	case "DEBUG":
		return slog.LevelDebug
	case "WARN":
		return slog.LevelWarn
	case "ERROR", "FATAL":
		return slog.LevelError
	}
	return slog.LevelInfo
}

// logClose ends something whose failure changes nothing any more but should be
// known.
func logClose(log *slog.Logger, what string, close func() error) {
	if err := close(); err != nil {
		log.Warn("closing "+what+" failed", "err", err)
	}
}
