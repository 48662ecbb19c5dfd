/** Declares `orrery infer`. The implementation is imported when it is needed. */
import { InvalidArgumentError, Option, type Command } from 'commander';
import { precisions } from '../../../../ml/transformer/shape.ts';
import { examples } from '../../../../terminal/examples.ts';
import type { Surroundings } from '../../../../terminal/surroundings.ts';
import type { Verbs } from '../../../../terminal/verbs.ts';
import type { InferFlags } from './infer.ts';
import { addManifest } from './manifest-command.ts';

function numberOption(
  flags: string,
  about: string,
  preset: number,
  expected: string,
  isValid: (value: number) => boolean,
): Option {
  return new Option(flags, about).default(preset).argParser((text) => {
    if (!/^\d*\.?\d+$/u.test(text) || !isValid(Number(text))) throw new InvalidArgumentError(`expected ${expected}.`);
    return Number(text);
  });
}

function addInfer(program: Command, { terminal }: Surroundings, end: (exitCode: number) => void): void {
  const isWhole = Number.isSafeInteger;
  program
    .command('infer')
    .description('continue a text, or answer a question, with a language model on this machine')
    .argument('<model>', 'tiny, a folder, or OWNER/NAME[@REVISION] on the Hugging Face hub')
    .argument('<text>', 'the prompt, or - for standard input')
    .option('--chat', "send the text as a user's message, through the chat template of an instruction model")
    .option('--system <text>', 'the system message; implies --chat')
    .addOption(
      new Option('--precision <name>', 'of the weights; ternary ruins a model that was not trained for it')
        .choices(precisions)
        .default('float32'),
    )
    .addOption(
      numberOption(
        '--max-tokens <n>',
        'the most tokens to generate',
        128,
        'a whole number from 1',
        (n) => isWhole(n) && n >= 1,
      ),
    )
    .addOption(
      numberOption('--temperature <t>', '0 always takes the likeliest token', 0, 'a number from 0 to 2', (t) => t <= 2),
    )
    .addOption(
      numberOption('--top-k <n>', 'sample among the n likeliest tokens; 0 means all', 0, 'a whole number', isWhole),
    )
    .addOption(
      numberOption(
        '--top-p <p>',
        'sample among the likeliest tokens that have this probability together',
        1,
        'a number above 0 and at most 1',
        (p) => p > 0 && p <= 1,
      ),
    )
    .addOption(numberOption('--seed <n>', 'seed of the sampling', 1, 'a whole number below 2^53', isWhole))
    .option('--json', 'print the result as one line of JSON at the end')
    .addHelpText(
      'after',
      examples(
        ['continue a text with the tiny model that ships with Orrery', 'orrery infer tiny "An orrery is"'],
        [
          'ask a model from the hub',
          'orrery infer HuggingFaceTB/SmolLM2-135M-Instruct "Why is Mars red?" --chat --precision int8',
        ],
      ),
    )
    .action(async (model: string, text: string, flags: InferFlags) => {
      end(await (await import('./infer.ts')).infer(model, text, flags, terminal));
    });
}

export const verbs: Verbs = { infer: addInfer, manifest: addManifest };
