"""Linear regression behind the masks of SecAgg+."""
