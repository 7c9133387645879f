"""EmulNet, the emulated network: delivers, loses, delays and copies any kind of message."""
