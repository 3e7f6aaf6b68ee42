"""The parts of `./dev lint`."""
