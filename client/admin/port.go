package admin

import (
	"context"
	"errors"
	"slices"

	"dorisgo/client"
)

// HTTPPort is that of the frontend of a session.
func HTTPPort(ctx context.Context, c *client.Conn) (string, error) {
	r, err := c.Run(ctx, "SHOW FRONTENDS")
	if err != nil {
		return "", err
	}
	port, current := slices.Index(r.Columns, "HttpPort"), slices.Index(r.Columns, "CurrentConnected")
	for _, row := range r.Rows {
		if port >= 0 && current >= 0 && row[port] != nil && row[current] != nil && *row[current] == "Yes" {
			return *row[port], nil
		}
	}
	return "", errors.New("SHOW FRONTENDS does not name the frontend of this session")
}
