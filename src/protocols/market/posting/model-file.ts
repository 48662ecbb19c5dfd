/** The state of a job as a safetensors file. */
import { parseEncoding } from '../../../ml/data/encoding.ts';
import type { Shape } from '../../../ml/models/layers.ts';
import { modelFileMarks } from '../../../ml/models/model-file.ts';
import { writeSafetensors, type Metadata } from '../../../ml/models/safetensors.ts';
import { provenanceMetadataKeys } from '../../learning/training/provenance.ts';
import { decodeTensors } from '../vm/tensor-bytes.ts';
import { layersIn, weightsIn } from './layer-model.ts';
import { hasWindow, type Layer, type WindowLayer } from './layers.ts';
import type { Form } from './operations.ts';

export const marketMarks = { job: 'orrery.market.job', state: 'orrery.market.state' } as const;

export const predictsNumbers = ({ encoding }: Form): boolean =>
  parseEncoding(encoding ?? undefined)?.predicts === 'numbers';

/**
 * Layers get floats under PyTorch's names. Any other state keeps its integers, as the tensors 0, 1 and so on.
 * Undefined for a state that does not have its form.
 */
export function fileOfState(state: Uint8Array, form: Form | null, marks: Metadata): Uint8Array | undefined {
  if (form === null) {
    const tensors = decodeTensors(state)?.map(({ shape, values }, place) => ({
      name: String(place),
      shape,
      values: new Int32Array(values),
    }));
    return tensors && writeSafetensors(tensors, { format: 'pt', ...marks });
  }
  const { layers, encoding } = form;
  const weights = weightsIn(state, form);
  const metadata = {
    ...modelFileMarks,
    ...marks,
    [provenanceMetadataKeys.model]: `layers (${layers.join(', ')}) with the loss ${predictsNumbers(form) ? 'mse' : 'cross-entropy'}`,
    ...(encoding !== null && { [provenanceMetadataKeys.encoding]: encoding }),
  };
  return weights && writeSafetensors(weights, metadata);
}

const torchSize = (sides: Shape): string => (new Set(sides).size === 1 ? String(sides[0]) : `(${sides.join(', ')})`);

function torchWindowLayer(layer: WindowLayer): string {
  const { kernel, stride, padding } = layer.sliding;
  const isConvolution = layer.kind === 'conv';
  const unlessDefault = (name: string, sides: Shape, usual: Shape): string[] =>
    torchSize(sides) === torchSize(usual) ? [] : [`${name}=${torchSize(sides)}`];
  const settings = [
    ...(isConvolution ? [layer.input[0], layer.outputs] : []),
    torchSize(kernel),
    ...unlessDefault('stride', stride, isConvolution ? [1] : kernel),
    ...unlessDefault('padding', padding, [0]),
    ...(isConvolution && !layer.hasBias ? ['bias=False'] : []),
  ];
  const name = { conv: 'Conv', maxpool: 'MaxPool', avgpool: 'AvgPool' }[layer.kind];
  return `nn.${name}${kernel.length}d(${settings.join(', ')})`;
}

function torchLayer(layer: Layer): string {
  if (hasWindow(layer)) return torchWindowLayer(layer);
  if (layer.kind === 'reshape') return `nn.Unflatten(1, [${layer.output.join(', ')}])`;
  if (layer.kind === 'dense') {
    return `nn.Linear(${layer.inputs}, ${layer.outputs}${layer.hasBias ? '' : ', bias=False'})`;
  }
  if (layer.kind === 'leakyrelu') return `nn.LeakyReLU(${layer.slope})`;
  return { relu: 'nn.ReLU()', tanh: 'nn.Tanh()', sigmoid: 'nn.Sigmoid()', flatten: 'nn.Flatten()' }[layer.kind];
}

/** The module that loads the file. */
export const torchModule = (form: Form): string => `nn.Sequential(${layersIn(form).map(torchLayer).join(', ')})`;
