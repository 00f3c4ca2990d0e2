# fish reads this on the first completion of a kv command.
kv completion fish | source
