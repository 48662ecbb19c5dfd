/** Reads all that a model's folder says besides the weights. */
import { endTokensIn, readConfig } from './config.ts';
import type { ModelConfig } from './config.ts';
import { refuse } from './refused.ts';
import type { Deadline, Tokenizer, TokenizerFiles } from './tokenizer.ts';

interface Description {
  readonly config: ModelConfig;
  readonly tokenizer: Tokenizer;
  readonly tokenizerFiles: TokenizerFiles;
  readonly endTokens: readonly number[];
}

const endTokensMax = 16;

/** `textOf` gives one of the model's files, if it has it. Throws `LanguageModelRefused`. */
export async function readDescription(textOf: (name: string) => Promise<string | undefined>, within?: Deadline): Promise<Description> {
  const configText = await textOf('config.json') ?? refuse('it has no config.json');
  const config = readConfig(configText);
  const { vocabulary } = config.shape;
  const { tokenizerOf } = await import('./tokenizer.ts');
  const tokenizerFiles = {
    tokenizer: await textOf('tokenizer.json')
      ?? refuse('it has no tokenizer.json; AutoTokenizer of transformers writes one with save_pretrained'),
    settings: await textOf('tokenizer_config.json') ?? '{}',
    chatTemplate: await textOf('chat_template.jinja') ?? null,
  };
  const tokenizer = tokenizerOf(tokenizerFiles, vocabulary, within);
  const generation = await textOf('generation_config.json') ?? '{}';
  const ends = [...endTokensIn('config.json', configText), ...endTokensIn('generation_config.json', generation), tokenizer.endToken ?? -1];
  const endTokens = [...new Set(ends)].filter((token) => token >= 0 && token < vocabulary);
  if (endTokens.length > endTokensMax) refuse(`it has ${endTokens.length} end tokens, and at most ${endTokensMax} are supported`);
  return { config, tokenizer, tokenizerFiles, endTokens };
}
