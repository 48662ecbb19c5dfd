"""Generated samples and least squares by gradient descent."""
import numpy as np

TRUE_WEIGHT = np.array([1.5, -2.0, 0.5])
TEST_PARTITION = 99


def load_data(partition):
    """Partitions differ in size and offset, so that a wrong weight in the mean changes the model."""
    random = np.random.default_rng(partition)
    inputs = random.normal(size=(20 + 10 * partition, len(TRUE_WEIGHT)))
    return inputs, inputs @ TRUE_WEIGHT + random.normal(partition % 3, 0.1, len(inputs))


def first_model():
    return [np.zeros(len(TRUE_WEIGHT)), np.zeros(1)]


def loss_of(model, inputs, targets):
    weight, bias = model
    return float(np.mean((inputs @ weight + bias - targets) ** 2))


def fit(model, inputs, targets, rate):
    weight, bias = model
    for _ in range(5):
        errors = inputs @ weight + bias - targets
        weight = weight - rate * inputs.T @ errors / len(errors)
        bias = bias - rate * errors.mean()
    return [weight, bias]
