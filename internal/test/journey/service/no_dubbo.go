//go:build no_dubbo

package main

import "errors"

var errNoDubbo = errors.New("this program was built without dubbo-go")

func serveDubbo(*process) error        { return errNoDubbo }
func dialDubbo(*process) (call, error) { return nil, errNoDubbo }
