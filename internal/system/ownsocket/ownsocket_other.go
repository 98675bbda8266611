//go:build !linux && !darwin

package ownsocket

func isListeningOn(int) (isListening, isKnown bool) { return false, false }
