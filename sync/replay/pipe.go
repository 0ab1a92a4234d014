package replay

import "io"

// Piped streams what a function writes. Closing the stream waits until the function has returned.
func Piped(write func(io.Writer) error) io.ReadCloser {
	r, w := io.Pipe()
	written := make(chan struct{})
	go func() {
		defer close(written)
		_ = w.CloseWithError(write(w)) // the reader gets the error
	}()
	return pipe{r, written}
}

type pipe struct {
	*io.PipeReader
	written <-chan struct{}
}

func (p pipe) Close() error {
	err := p.PipeReader.Close()
	<-p.written
	return err
}
