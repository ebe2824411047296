package capturefile

import "io"

// Downgrade writes the file that a read in Version1 would have given for the rows of a capture. Its hash is the one by
// which a cluster knows these rows if it published, rejected or removed them before Version2.
func Downgrade(from io.Reader, to io.Writer) error {
	in, err := open(from)
	if err != nil {
		return err
	}
	defer in.close()
	header := in.header
	header.Version = Version1
	header.Columns = nil
	var kept []int
	for at, c := range in.header.Columns {
		if c.Type == TypeStorageGeometry {
			continue
		}
		c.Padded = false
		c.UUID = false
		header.Columns = append(header.Columns, c)
		kept = append(kept, at)
	}
	out, err := NewWriter(to, header, 0)
	if err != nil {
		return err
	}
	err = in.eachRow(func(cells [][]byte) error {
		for _, at := range kept {
			if err := out.Cell(cells[at]); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		return err
	}
	return out.Close()
}
