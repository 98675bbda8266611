package registry

// CloseClient closes a naming client that the program has created itself. It is the same as client.CloseClient().
func CloseClient(client interface{ CloseClient() }) { client.CloseClient() }
