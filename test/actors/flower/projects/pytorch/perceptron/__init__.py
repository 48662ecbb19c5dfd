"""A perceptron with batch normalisation, trained by FedAvg."""
