/** `orrery manifest`: writes the file from which a live node starts that has neither the model's folder nor a hub. */
import { Option, type Command } from 'commander';
import { precisions, type Precision } from '../../../../ml/transformer/shape.ts';
import { examples } from '../../../../terminal/examples.ts';
import { exitCodes } from '../../../../terminal/exit-codes.ts';
import type { Surroundings } from '../../../../terminal/surroundings.ts';
import type { Terminal } from '../../../../terminal/terminal.ts';

interface ManifestFlags {
  readonly precision: Precision;
  readonly out: string;
}

export function addManifest(program: Command, { terminal }: Surroundings, end: (exitCode: number) => void): void {
  program
    .command('manifest')
    .description("write a language model's digests and tokenizer, for nodes that fetch its weights from peers")
    .argument('<model>', 'tiny, a folder, or OWNER/NAME[@REVISION] on the Hugging Face hub')
    .addOption(
      new Option('--precision <name>', 'of the weights, as in the scenario').choices(precisions).default('float32'),
    )
    .option('--out <file>', 'the file to write; name it under inference.manifest in the scenario', 'model.manifest')
    .addHelpText(
      'after',
      examples(
        ['write model.manifest for the tiny model', 'orrery manifest tiny'],
        [
          'for a model from the hub',
          'orrery manifest HuggingFaceTB/SmolLM2-135M-Instruct --precision int8 --out smol.manifest',
        ],
      ),
    )
    .action(async (model: string, flags: ManifestFlags) => end(await writeManifest(model, flags, terminal)));
}

async function writeManifest(model: string, { precision, out }: ManifestFlags, terminal: Terminal): Promise<number> {
  const [{ withModelErrors }, { packModel }, { refuseFolder, writeResults }] = await Promise.all([
    import('./local-model.ts'),
    import('../../language-models/model-data-file.ts'),
    import('../../../../platform/own-files.ts'),
  ]);
  const kind = { name: 'manifest', head: /^[^]eshape[^]*keyValueHeads/u }; // The first keys of its CBOR.
  refuseFolder(out);
  return withModelErrors(terminal, async () => {
    const { environment, interrupted: signal, words: tell } = terminal;
    const file = await packModel(model, precision, { environment, signal, tell }, false);
    writeResults([{ path: out, kind, content: file }], tell);
    terminal.result(`manifest=${out} bytes=${file.length}`);
    return exitCodes.pass;
  });
}
