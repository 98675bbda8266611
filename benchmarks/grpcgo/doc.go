// Package grpcgo compares whole calls of grpc-go with package bggrpc and with round_robin.
package grpcgo
