# The guide's: nothing set.
