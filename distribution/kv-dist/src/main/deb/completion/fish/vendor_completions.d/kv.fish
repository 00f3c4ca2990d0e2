# fish reads this when somebody first completes a kv command.
kv completion fish | source
