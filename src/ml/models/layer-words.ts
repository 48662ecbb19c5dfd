/**
 * Reads one layer as a scenario writes it: its kind, then its settings by position or by name, as in
 * `conv 16 3 padding=1`.
 */
import { editDistance } from '../../kernel/text/misspelt.ts';
import { ModelRefused } from './model-refused.ts';

/** Each kind with its settings, in PyTorch's order, and an example of their values. */
const forms = {
  dense: ['outputs bias', '128'],
  conv: ['filters kernel stride padding bias', '16 3 padding=1'],
  maxpool: ['kernel stride padding', '2'],
  avgpool: ['kernel stride padding', '2'],
  batchnorm: [],
  layernorm: [],
  groupnorm: ['groups', '4'],
  embedding: ['size tokens', '16'],
  embeddingbag: ['size tokens', '16'],
  dropout: ['share', '0.2'],
  relu: [],
  leakyrelu: ['slope', '0.01'],
  elu: [],
  gelu: [],
  silu: [],
  sigmoid: [],
  tanh: [],
  flatten: [],
  reshape: ['shape', '1x28x28'],
  transpose: [],
} as const;

export type LayerKind = keyof typeof forms;
export const layerKinds = Object.keys(forms) as readonly LayerKind[];

/** PyTorch and Keras names of layer kinds that edit distance would not match, for suggestions. */
const otherNames: ReadonlyMap<string, LayerKind> = new Map([
  ['linear', 'dense'],
  ['convolution', 'conv'],
  ['maxpooling', 'maxpool'],
  ['averagepooling', 'avgpool'],
  ['swish', 'silu'],
  ['batchnormalization', 'batchnorm'],
  ['layernormalization', 'layernorm'],
  ['unflatten', 'reshape'],
]);

const countMax = 1_000_000;

function kindOf(word: string): LayerKind {
  if (Object.hasOwn(forms, word)) return word as LayerKind;
  const plain = word.toLowerCase().replaceAll(/[12]d$|[^a-z]/gu, '');
  if (plain.endsWith('softmax')) {
    throw new ModelRefused('the loss cross-entropy applies softmax itself; leave this layer out');
  }
  const nearest = layerKinds.reduce((best, kind) =>
    editDistance(plain, kind) < editDistance(plain, best) ? kind : best,
  );
  const meant = otherNames.get(plain) ?? (editDistance(plain, nearest) <= 2 ? nearest : undefined);
  const advice = meant === undefined ? `there are ${layerKinds.join(', ')}` : `did you mean "${meant}"?`;
  throw new ModelRefused(`there is no such layer; ${advice}`);
}

/** A layer's settings. The constructor and the accessors throw `ModelRefused` for invalid ones. */
export class LayerWords {
  readonly kind: LayerKind;
  readonly #given = new Map<string, string>();

  constructor(text: string) {
    if (/[:,([{]/u.test(text)) {
      throw new ModelRefused('expected a layer such as "dense 128": words with spaces, and no other marks');
    }
    const [first = '', ...words] = text.trim().split(/\s+/u);
    this.kind = kindOf(first);
    const names = forms[this.kind].at(0)?.split(' ') ?? [];
    for (const [position, word] of words.entries()) {
      const sign = word.indexOf('=');
      const name = sign < 0 ? names[position] : word.slice(0, sign);
      if (name === undefined || !names.includes(name)) {
        this.#refuse(`"${word}" is not a setting of ${this.kind}, which takes ${names.join(', ') || 'none'}`);
      }
      if (this.#given.has(name)) this.#refuse(`${name} is given twice`);
      this.#given.set(name, word.slice(sign + 1));
    }
  }

  #refuse(wrong: string): never {
    throw new ModelRefused(`${wrong}; write it like "${[this.kind, ...forms[this.kind].slice(1)].join(' ')}"`);
  }

  is(name: string, word: string): boolean {
    return this.#given.get(name) === word;
  }

  /** Parses up to `most` integers separated by `x`. */
  counts(name: string, most: number, usual?: readonly number[], least: number = 1): readonly number[] {
    const text = this.#given.get(name);
    if (text === undefined) return usual ?? this.#refuse(`the setting ${name} is missing`);
    const parts = text.split('x');
    if (
      parts.length <= most &&
      parts.every((part) => /^\d+$/u.test(part) && Number(part) >= least && Number(part) <= countMax)
    ) {
      return parts.map(Number);
    }
    const several = most > 1 ? `, or up to ${most} of them joined by x` : '';
    return this.#refuse(`${name} is "${text}", and must be a whole number from ${least} to ${countMax}${several}`);
  }

  count(name: string, usual?: number): number {
    return this.counts(name, 1, usual === undefined ? undefined : [usual])[0]!;
  }

  fraction(name: string, usual: number): number {
    const text = this.#given.get(name) ?? String(usual);
    if (text !== '' && Number(text) >= 0 && Number(text) < 1) return Number(text);
    return this.#refuse(`${name} is "${text}", and must be at least 0 and below 1`);
  }

  hasBias(): boolean {
    const text = this.#given.get('bias') ?? 'true';
    if (/^(?:true|false)$/iu.test(text)) return text.toLowerCase() === 'true';
    return this.#refuse(`bias is "${text}", and must be true or false (the size of the input is never written)`);
  }
}
