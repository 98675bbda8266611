package documents

import (
	"bytes"
	"compress/gzip"
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"slices"
	"strconv"

	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
)

// MaxStoredBytes is the size up to which Nacos accepts a document while its capacity check is on.
const MaxStoredBytes = 100_000

// PageID returns the name of a page of a document. Page 0 is the document itself.
func PageID(dataID string, page int) string {
	if page == 0 {
		return dataID
	}
	return dataID + catalog.PageSeparator + strconv.Itoa(page)
}

// Pages refers to content that is too large for one document.
type Pages struct {
	Count    int    `json:"count"`
	Checksum uint32 `json:"checksum"`
}

// WritePages compresses content and stores it in the pages from 1 on. The caller then stores the result in page 0.
func (c Client) WritePages(ctx context.Context, dataID string, content []byte) (Pages, error) {
	text, err := compress(content)
	if err != nil {
		return Pages{}, err
	}
	pages := Pages{Checksum: crc32.ChecksumIEEE(text)}
	for page := range slices.Chunk(text, MaxStoredBytes) {
		pages.Count++
		if err := c.Edit(ctx, PageID(dataID, pages.Count), func(string) (string, error) { return string(page), nil }); err != nil {
			return Pages{}, err
		}
	}
	return pages, nil
}

// ReadPages returns the content of [Client.WritePages]. It returns nil if a page is lost, or if another writer has
// replaced one.
func (c Client) ReadPages(ctx context.Context, dataID string, pages Pages) ([]byte, error) {
	var text []byte
	for i := range pages.Count {
		page, err := c.Load(ctx, PageID(dataID, i+1))
		if err != nil || page == "" {
			return nil, err
		}
		text = append(text, page...)
	}
	if crc32.ChecksumIEEE(text) != pages.Checksum {
		return nil, nil
	}
	content, err := decompress(text)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", dataID, err)
	}
	return content, nil
}

// compress returns content as gzip in Base64.
func compress(content []byte) ([]byte, error) {
	var packed bytes.Buffer
	w := gzip.NewWriter(&packed)
	_, err := w.Write(content)
	if err = errors.Join(err, w.Close()); err != nil {
		return nil, err
	}
	return base64.StdEncoding.AppendEncode(nil, packed.Bytes()), nil
}

func decompress(text []byte) ([]byte, error) {
	r, err := gzip.NewReader(base64.NewDecoder(base64.StdEncoding, bytes.NewReader(text)))
	if err != nil {
		return nil, err
	}
	const maxContentBytes = 256 << 20
	return io.ReadAll(io.LimitReader(r, maxContentBytes))
}
