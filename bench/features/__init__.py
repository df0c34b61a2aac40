"""The rows of `bench/cost --only features`, and the means to measure them."""
