"""Writes a tuned model of peft as a folder that peft opens without Orrery."""
import json
import os
import shutil
import tempfile

from .base import UNUSED_COPY_OF_PEFT
from .torch_state import held_tensors

DESCRIPTION_FILE = "orrery.json"


def refuse_unfit(model):
    adapters = getattr(model, "peft_config", None)
    if not hasattr(model, "get_base_model") or not adapters:
        raise TypeError(f"save_adapter needs a model of get_peft_model, and got a {type(model).__name__}: use load_into")
    if len(adapters) > 1:
        raise ValueError(f"a folder holds one adapter, and the model has {sorted(adapters)}: use load_into and save_pretrained")


def copy_frozen_tensors(model):
    """Copies of the tensors that need no gradient, by name."""
    return {name: tensor.detach().clone() for name, tensor in held_tensors(model).items() if not tensor.requires_grad}


def write_adapter(model, trained_names, loadable, description, folder):
    """Saves the model's adapter and its `description` in `folder`, which appears only when it is complete.

    `trained_names` are the tensors of the model file. Their modules are added to the adapter where peft would omit them.
    `loadable` has, by name, the values that loading the base gives. A tensor that still has that value is not added.
    """
    (adapter,) = model.peft_config
    extra_modules = _find_unsaved_modules(model, adapter, trained_names, loadable)
    parent = os.path.dirname(os.path.abspath(folder))
    os.makedirs(parent, exist_ok=True)
    scratch = tempfile.mkdtemp(prefix=".adapter-", dir=parent)
    try:
        written = os.path.join(scratch, "written")
        model.save_pretrained(written)
        # peft puts an adapter with a name of its own into an inner folder.
        written = written if adapter == "default" else os.path.join(written, adapter)
        if extra_modules:
            _add_modules(model, extra_modules, written)
        with open(os.path.join(written, DESCRIPTION_FILE), "w", encoding="utf-8") as file:
            json.dump({"format": 1, **description}, file, ensure_ascii=False, indent=2)
        os.rename(written, folder)
    finally:
        shutil.rmtree(scratch)


def _find_unsaved_modules(model, adapter, trained_names, loadable):
    """The paths of the modules with tensors that the training has changed or drawn, and that peft would not save."""
    import torch
    from peft import get_peft_model_state_dict

    held, state = held_tensors(model), model.state_dict()
    saved = {tensor.data_ptr() for tensor in get_peft_model_state_dict(model, adapter_name=adapter).values()}
    base_modules = {id(module) for module in model.get_base_model().modules()}

    def is_unsaved(name):
        # The tensors of the method itself carry the adapter's name. peft saves them, or a prompt that it computes from them.
        if adapter in name.split(".") or UNUSED_COPY_OF_PEFT in name or held[name].data_ptr() in saved:
            return False
        return name not in loadable or not torch.equal(loadable[name], held[name])

    paths = set()
    for name in filter(is_unsaved, trained_names):
        path = name.rpartition(".")[0]
        module = model.get_submodule(path)
        if id(module) not in base_modules:
            continue  # Prompt tuning holds the base's embeddings under a second name.
        has_adapter = ".base_layer" in name or any(adapter in inner.split(".") for inner in module.state_dict())
        if has_adapter or name not in state or module is model.get_base_model():
            remedy = "use load_into, and save the whole model with merge_and_unload().save_pretrained"
            raise ValueError(f"the training has changed or drawn {name}, and an adapter cannot hold that tensor: {remedy}")
        paths.add(path)
    return sorted(path for path in paths if not any(path.startswith(other + ".") for other in paths))


def _add_modules(model, paths, folder):
    """Adds whole modules to a saved adapter, as if they had been among its `modules_to_save`."""
    from safetensors.torch import load_file, save_file

    weights_file, config_file = (os.path.join(folder, name) for name in ("adapter_model.safetensors", "adapter_config.json"))
    weights = {name: tensor.clone() for name, tensor in load_file(weights_file).items()}
    for path in paths:
        tensors = model.get_submodule(path).state_dict(prefix=path + ".")
        weights.update({name: tensor.cpu().contiguous().clone() for name, tensor in tensors.items()})
    save_file(weights, weights_file, metadata={"format": "pt"})

    names_in_base = {id(module): name for name, module in model.get_base_model().named_modules()}
    with open(config_file, encoding="utf-8") as file:
        config = json.load(file)
    added = [names_in_base[id(model.get_submodule(path))] for path in paths]
    config["modules_to_save"] = [*(config.get("modules_to_save") or []), *added]
    with open(config_file, "w", encoding="utf-8") as file:
        json.dump(config, file, indent=2, sort_keys=True)
