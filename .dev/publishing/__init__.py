"""The parts of ./dev publish."""
