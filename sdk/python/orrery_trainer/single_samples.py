"""Lets batch normalisation take a batch of one sample, with which the rows of a node may end."""


def allow_single_samples(torch):
    """One value a channel has no variance, so PyTorch refuses it. It is then normalised as in evaluation.

    The class is changed, and not the model, because a job may build modules of its own.
    """
    call = torch.nn.Module.__call__

    def normalise(norm, *inputs, **options):
        if not (inputs and torch.is_tensor(inputs[0]) and inputs[0].numel() == norm.num_features):
            return call(norm, *inputs, **options)
        if norm.running_mean is None:  # Without running statistics, the value is its own mean, as in a batch of two copies.
            return call(norm, torch.cat([inputs[0], inputs[0]]), *inputs[1:], **options)[:1]
        was_training, norm.training = norm.training, False
        try:
            return call(norm, *inputs, **options)
        finally:
            norm.training = was_training

    torch.nn.modules.batchnorm._BatchNorm.__call__ = normalise
