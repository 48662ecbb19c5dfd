"""Stands for Keras, which identifies objects by their addresses."""


def serialize(layers):
    return [id(layer) for layer in layers]
