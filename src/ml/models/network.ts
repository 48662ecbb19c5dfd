/** A network: a model with the offsets of its tensors in one float32 parameter vector, in the order of models.ts. */
import { present } from '../../kernel/assert.ts';
import { parameterCount, tensorsOf, type NetworkModel, type PlacedTensor } from './models.ts';

/** The parameters of one layer. */
export interface LayerTensors {
  readonly weight: PlacedTensor;
  readonly bias: PlacedTensor;
}

export interface Network {
  readonly model: NetworkModel;
  readonly tensors: readonly PlacedTensor[];
  readonly parameterCount: number;
  /** The layers that a sample passes first, each followed by pooling and ReLU. */
  readonly convolutions: readonly LayerTensors[];
  /** The layers after them, with ReLU between. */
  readonly dense: readonly LayerTensors[];
}

const layerNames: Readonly<Record<NetworkModel['name'], Record<'convolutions' | 'dense', readonly string[]>>> = {
  softmax: { convolutions: [], dense: ['layer1'] },
  mlp: { convolutions: [], dense: ['layer1', 'layer2'] },
  cnn: { convolutions: ['conv1', 'conv2'], dense: ['fc'] },
};

/** The network that a model describes. */
export function networkOf(model: NetworkModel): Network {
  const tensors = tensorsOf(model);
  const tensor = (name: string): PlacedTensor =>
    present(
      tensors.find((one) => one.name === name),
      `the tensor ${name}`,
    );
  const layer = (name: string): LayerTensors => ({ weight: tensor(`${name}.weight`), bias: tensor(`${name}.bias`) });
  const { convolutions, dense } = layerNames[model.name];
  return {
    model,
    tensors,
    parameterCount: parameterCount(model),
    convolutions: convolutions.map(layer),
    dense: dense.map(layer),
  };
}
