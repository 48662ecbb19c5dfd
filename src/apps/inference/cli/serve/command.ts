/** Declares `orrery serve`. The implementation is imported when it is needed. */
import { Option, type Command } from 'commander';
import { precisions } from '../../../../ml/transformer/shape.ts';
import { examples } from '../../../../terminal/examples.ts';
import { httpLimitsOption } from '../../../../terminal/http-limits-option.ts';
import { parsePort } from '../../../../terminal/shared-options.ts';
import type { Surroundings } from '../../../../terminal/surroundings.ts';
import type { Verbs } from '../../../../terminal/verbs.ts';
import type { ServeFlags } from './serve.ts';

function addServe(program: Command, { terminal }: Surroundings, end: (exitCode: number) => void): void {
  program
    .command('serve')
    .description('serve a language model through an OpenAI-compatible API and a chat page')
    .argument('<model>', 'tiny, a folder, or OWNER/NAME[@REVISION] on the Hugging Face hub')
    .option(
      '--node <place>',
      "use layer servers through an inference-client: its folder, its deployment's, or its control address",
    )
    .option('--token-file <file>', "the file with that node's token (default: the one that its folder names)")
    .addOption(
      new Option('--precision <name>', 'of the weights in this process')
        .choices(precisions)
        .default('float32')
        .conflicts('node'),
    )
    .addOption(new Option('--port <n>', 'port on 127.0.0.1; 0 means any free port').argParser(parsePort).default(8_080))
    .option('--name <name>', 'what requests call the model (default: MODEL as given)')
    .option('--key-file <file>', 'a file of mode 0600 with the API key that requests must send')
    .addOption(httpLimitsOption())
    .addHelpText(
      'after',
      examples(
        ['serve the tiny model from this process', 'orrery serve tiny'],
        [
          'serve a model whose layers run on the nodes of a deployment',
          'orrery serve openai-community/gpt2 --node cluster',
        ],
      ),
    )
    .action(async (model: string, flags: ServeFlags) =>
      end(await (await import('./serve.ts')).serve(model, flags, terminal)),
    );
}

export const verbs: Verbs = { serve: addServe };
