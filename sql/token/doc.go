// Package token splits SQL text into tokens, classifies statements and finds
// where one statement of a packet ends and the next begins.
//
// It works on the bytes of the packet. Start with Lexer.Next, on which all parsers are built, most by way of Parser. A client's text
// first goes through Normalize, which decides what -- means (dashes.go). secret.go masks a text for logs.
//
// Invariants, each with the test that breaks without it:
//   - a token lies inside the text, is not empty except EOF, and tokens come in
//     order without overlap (FuzzLexer);
//   - quotes, back quotes and comments hide semicolons (TestSplit), and Index finds
//     the very signs that a Lexer does (FuzzLexer);
//   - a Lexer always moves forward, so that hostile text ends (FuzzLexer);
//   - a Lexer finds in a normalized text the tokens that a Scanner finds in the original (FuzzNormalize);
//   - no comment or string hides a word from a log, and no secret reaches one (FuzzSecrets).
package token
