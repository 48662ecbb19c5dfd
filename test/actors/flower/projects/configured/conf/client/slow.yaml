_target_: client.Stepping
step: 1
