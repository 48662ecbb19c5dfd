/** `orrery peer …`: sends one operation to the running peer, and prints its result. */
import { spawnSync } from 'node:child_process';
import { createReadStream } from 'node:fs';
import type { Command } from 'commander';
import { printable, printableJson } from '../../../kernel/text/plain-words.ts';
import { decodeText } from '../../../kernel/text/text-encoding.ts';
import { keepEarlierContent, isReplaceable, type FileKind } from '../../../platform/own-files.ts';
import { FolderRefused, orRefuse } from '../../../platform/refused.ts';
import { shellWord } from '../../../platform/user-shell.ts';
import { replaceFile } from '../../../platform/whole-file.ts';
import { readCommandNeeds } from '../../../protocols/peers/bundles/trainer-command.ts';
import { CommandRefused } from '../../../terminal/command-refused.ts';
import { exitCodes } from '../../../terminal/exit-codes.ts';
import type { Terminal } from '../../../terminal/terminal.ts';
import { readDeclarations, type DeclarationFlags } from '../../learning/cli/consent-flags.ts';
import { writeResultBeside } from '../../learning/cli/result-file.ts';
import { clientOf, type PeerClient } from '../client.ts';
import { peerFolder } from '../folder.ts';
import { OperationRefused, type RefusalKind } from '../refused.ts';
import { bodyBytesMax, type Json } from '../routes.ts';
import type { PeerFlags } from './commands.ts';
import { areas } from './operation-table.ts';
import { resultLines } from './result-lines.ts';

/** The other kinds are errors of the command. */
const exitCodeByKind: Partial<Record<RefusalKind, number>> = {
  broken: exitCodes.broken,
  declined: 3,
  unavailable: 4,
  busy: 4,
};

/** Fields that `-` reads from standard input, because other users of the machine can see arguments. */
const pipedFields = ['text', 'url', 'gradient'];

/** Fields of results that hold a file. */
const fileFields = ['safetensors', 'tar'];

const commands: ReadonlyMap<string, string> = new Map(
  areas.flatMap(([area, , verbs]) =>
    verbs.map(([operation, usage]) => [operation, `"orrery peer ${`${area} ${usage.split(' ')[0]}`.trim()}"`] as const),
  ),
);

/** The role's advice names operations, but the user types commands. */
const withCommands = (message: string): string =>
  message.replaceAll(/(?<= )\w+\.\w+/gu, (word) => commands.get(word) ?? word);

/** Runs a verb, and turns a refusal into a message and an exit code. */
export async function reporting({ json }: PeerFlags, terminal: Terminal, verb: () => Promise<void>): Promise<number> {
  try {
    await verb();
    return exitCodes.pass;
  } catch (error) {
    if (!(error instanceof OperationRefused || error instanceof FolderRefused || error instanceof CommandRefused)) {
      throw error;
    }
    const kind = error instanceof OperationRefused ? error.kind : 'invalid';
    terminal.words(`orrery: ${printable(withCommands(error.message))}`);
    if (json === true) terminal.result(printableJson({ error: kind, message: error.message }));
    return exitCodeByKind[kind] ?? exitCodes.invalid;
  }
}

export const dataWords = ({ data }: PeerFlags): string => (data === undefined ? '' : ` --data ${shellWord(data)}`);

function runningPeer(flags: PeerFlags, { environment }: Terminal): PeerClient {
  const folder = peerFolder(flags.data, environment);
  const client = clientOf(folder);
  if (client !== undefined) return client;
  throw new OperationRefused(
    'unavailable',
    `no peer is running in ${folder}: start it with "orrery peer start${dataWords(flags)}"`,
  );
}

export function printPage(flags: PeerFlags, terminal: Terminal): Promise<number> {
  return reporting(flags, terminal, async () => terminal.result(runningPeer(flags, terminal).page));
}

export function operate(operation: string, command: Command, terminal: Terminal): Promise<number> {
  const flags = command.opts<PeerFlags & { out?: string; trainer?: string }>();
  return reporting(flags, terminal, async () => {
    const { call } = runningPeer(flags, terminal);
    const result = { ...(await call(operation, await inputOf(command, terminal), terminal.interrupted)) };
    const { out, json, trainer } = flags;
    if (operation === 'bundle.install' && trainer !== undefined) warnOfMissingProgram(trainer, terminal);
    for (const field of fileFields.filter((name) => name in result)) {
      const bytes = Buffer.from(result[field] as string, 'base64');
      if (out !== undefined) save(out, field, bytes, terminal);
      if (json !== true) {
        result[field] = `${bytes.length} bytes, ${out === undefined ? 'which --out FILE saves' : `written to ${out}`}`;
      } else if (out !== undefined) delete result[field];
    }
    const lines = operation === 'model.get' ? await reportModel(result, out, terminal) : resultLines(result);
    for (const line of json === true ? [printableJson(result)] : lines) terminal.result(line);
  });
}

/** Only a warning, because the peer may have been started with another PATH than this command. */
function warnOfMissingProgram(command: string, { words }: Terminal): void {
  const { program } = readCommandNeeds(command);
  if (program === undefined) return;
  const { status } = spawnSync('sh', ['-c', 'command -v -- "$0"', program], { stdio: 'ignore' });
  if (status === 0 || status === null) return;
  words(
    `warning: this shell finds no program ${program}. If the peer does not find it either, every training will fail: ` +
      'install the bundle again with the right command.',
  );
}

/** Writes a coordinator's result beside the saved model, and gives the lines for a terminal. */
async function reportModel({ result, ...model }: Json, out: string | undefined, terminal: Terminal): Promise<string[]> {
  const { isTrainingResult, listResultLines } = await import('../../../protocols/learning/result/description.ts');
  if (!isTrainingResult(result)) return resultLines(model);
  if (out !== undefined) writeResultBeside(out, result, terminal.words);
  return [...resultLines(model), ...listResultLines(result)];
}

async function inputOf(command: Command, { input: stdin }: Terminal): Promise<Json> {
  const { data: _data, json: _json, out: _out, ...flags } = command.opts<Record<string, unknown> & DeclarationFlags>();
  const { meansYes, meansNo, ignoreColumn, ...input } = flags;
  const consentColumns = readDeclarations({ meansYes, meansNo, ignoreColumn });
  if (consentColumns !== undefined) input['consentColumns'] = consentColumns;
  for (const [index, argument] of command.registeredArguments.entries()) {
    if (index < command.args.length) input[argument.name()] = command.processedArgs[index];
  }
  for (const name of pipedFields) {
    if (input[name] === '-') input[name] = textOf(await bytesOf(stdin?.() ?? [], 'standard input'));
  }
  for (const option of command.options) {
    const name = option.attributeName();
    const word = input[name];
    if (typeof word !== 'string') continue;
    if (option.flags.endsWith('<file>')) input[name] = (await bytesOf(createReadStream(word), word)).toString('base64');
    if (option.flags.endsWith('<json>')) input[name] = jsonOf(word, name);
  }
  return input['url'] === 'off' ? { url: null } : input;
}

async function bytesOf(source: AsyncIterable<string | Buffer> | readonly never[], name: string): Promise<Buffer> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  try {
    for await (const chunk of source) {
      bytes += chunk.length;
      if (bytes > bodyBytesMax) throw new OperationRefused('tooLarge', `${name} is larger than ${bodyBytesMax} bytes`);
      chunks.push(Buffer.from(chunk));
    }
  } catch (error) {
    orRefuse('read', name, () => {
      throw error;
    });
  }
  return Buffer.concat(chunks);
}

function textOf(bytes: Buffer): string {
  const { text, problem } = decodeText(bytes);
  if (problem !== undefined) throw new OperationRefused('invalid', 'standard input is not UTF-8 text');
  return text.replace(/\r?\n$/u, '');
}

function jsonOf(text: string, name: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    throw new OperationRefused('invalid', `--${name} is not JSON: write it like [0.5, -1]`);
  }
}

const modelKind: FileKind = { name: 'model', head: /^[^]{8}\{.*"orrery":/u };

function save(path: string, field: string, bytes: Uint8Array, terminal: Terminal): void {
  // A received archive cannot be told from one of the user.
  if (field === 'tar' || !isReplaceable(path, modelKind)) keepEarlierContent(path, bytes, terminal.words);
  replaceFile(path, bytes, { mode: 0o600 });
}
