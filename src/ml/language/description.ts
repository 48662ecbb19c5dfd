/** Reads all that a model's folder says besides the weights. */
import { endTokensIn, readConfig, type ModelConfig } from './config.ts';
import { refuse } from './refused.ts';
import { tokenizerOf, type Deadline, type Tokenizer, type TokenizerFiles } from './tokenizer.ts';

interface Description {
  readonly config: ModelConfig;
  readonly tokenizer: Tokenizer;
  readonly tokenizerFiles: TokenizerFiles;
  readonly endTokens: readonly number[];
}

const endTokensMax = 16;

export const describingFiles = [
  'config.json',
  'tokenizer.json',
  'tokenizer_config.json',
  'chat_template.jinja',
  'generation_config.json',
];

/** `textOf` gives one of `describingFiles`, if the model has it. Throws `LanguageModelRefused`. */
export function readDescription(textOf: (name: string) => string | undefined, within?: Deadline): Description {
  const configText = textOf('config.json') ?? refuse('it has no config.json');
  const config = readConfig(configText);
  const { vocabulary } = config.shape;
  const tokenizerFiles = {
    tokenizer:
      textOf('tokenizer.json') ??
      refuse('it has no tokenizer.json; AutoTokenizer of transformers writes one with save_pretrained'),
    settings: textOf('tokenizer_config.json') ?? '{}',
    chatTemplate: textOf('chat_template.jinja') ?? null,
  };
  const tokenizer = tokenizerOf(tokenizerFiles, config.shape, within);
  const generation = textOf('generation_config.json') ?? '{}';
  const ends = [
    ...endTokensIn('config.json', configText),
    ...endTokensIn('generation_config.json', generation),
    tokenizer.endToken ?? -1,
  ];
  const endTokens = [...new Set(ends)].filter((token) => token >= 0 && token < vocabulary);
  if (endTokens.length > endTokensMax) {
    refuse(`it has ${endTokens.length} end tokens, and at most ${endTokensMax} are supported`);
  }
  return { config, tokenizer, tokenizerFiles, endTokens };
}
