/**
 * `orrery receipts PLACE`: asks each layer server and client there. It ends as `stalled` if one is silent, and `fail`
 * if one declines.
 */
import { parseNodeId } from '../../../../kernel/ids.ts';
import { alignRows } from '../../../../kernel/text/aligned-lines.ts';
import { groupDigits, printable, printableJson } from '../../../../kernel/text/plain-words.ts';
import { ControlClient } from '../../../../live/client/control-client.ts';
import { NoAnswer, NodeApiError, Refused } from '../../../../live/client/errors.ts';
import { readToken } from '../../../../live/service/configuration/secret-file.ts';
import { readControlAddresses } from '../../../../live/service/control/control-addresses.ts';
import {
  clientReceiptOperations,
  type ClientStatus,
  type ServerStatus,
} from '../../../../protocols/inference/receipts/operations.ts';
import { problemText } from '../../../../scenario/problems.ts';
import { CommandRefused } from '../../../../terminal/command-refused.ts';
import { exitCodes } from '../../../../terminal/exit-codes.ts';
import type { Terminal } from '../../../../terminal/terminal.ts';

export interface ReceiptsFlags {
  readonly tokenFile?: string;
  readonly pardon?: string;
  readonly json?: boolean;
}

type Status = ServerStatus | ClientStatus;
type Failure = { readonly error: string; readonly exitCode: number };

function tokenIn(file: string | undefined, address: string): string {
  if (file === undefined) {
    throw new CommandRefused(`the node at ${address} needs its token: name the file with --token-file`);
  }
  const read = readToken(file);
  if (read.kind === 'refused') throw new CommandRefused(problemText(read.problem));
  return read.text;
}

async function ask(
  address: string,
  token: string,
  server: string | undefined,
  signal: AbortSignal,
): Promise<Status | Failure> {
  const node = new ControlClient(address, { token, operations: clientReceiptOperations });
  try {
    if (server === undefined) return await node.call('receipts.status', {}, { signal });
    return await node.call('receipts.pardon', { server }, { signal });
  } catch (error) {
    if (!(error instanceof NodeApiError)) throw error;
    if (error instanceof NoAnswer) return { error: `does not answer (${error.reason})`, exitCode: exitCodes.stalled };
    const why =
      error instanceof Refused && error.status !== 404
        ? `refused: ${error.words}`
        : 'has no such operation on receipts';
    return { error: why, exitCode: exitCodes.fail };
  }
}

const table = (head: readonly string[], rows: readonly (readonly (string | number)[])[]): string[] =>
  rows.length === 0 ? [] : alignRows([head, ...rows]).map((line) => `  ${line}`);

function linesOf(name: string, status: Status): string[] {
  if (status.side === 'client') {
    const rows = status.servers.map((one) => [one.server, one.standing, one.score, one.units, one.unsignedPositions]);
    const head = ['server', 'standing', 'score', 'units', 'unsigned positions'];
    return [`${name}: ${rows.length === 0 ? 'has rated no server' : 'its servers'}`, ...table(head, rows)];
  }
  const { units, paid, clients, receipts: latest } = status;
  return [
    `${name}: ${groupDigits(units)} units countersigned, ${groupDigits(paid)} tokens paid on the ledger`,
    ...table(
      ['client', 'unpaid positions', 'served'],
      clients.map((one) => [one.client, one.unpaidPositions, one.hasCredit ? 'yes' : 'no']),
    ),
    ...table(
      ['receipt', 'client', 'layers', 'positions', 'units', 'amount', 'state'],
      latest.map((one) => [
        one.serial,
        one.client,
        `${one.from}-${one.to - 1}`,
        one.positions,
        one.units,
        one.amount,
        one.state,
      ]),
    ),
  ];
}

export async function receipts(
  place: string,
  { tokenFile, pardon, json }: ReceiptsFlags,
  terminal: Terminal,
): Promise<number> {
  if (pardon !== undefined && parseNodeId(pardon)?.role !== 'layer-server') {
    throw new CommandRefused(`--pardon takes the id of a server, such as layer-server-02, not "${printable(pardon)}"`);
  }
  const read = readControlAddresses(place);
  if (read.kind === 'refused') throw new CommandRefused(read.words);
  const roles = ['inference-client', ...(pardon === undefined ? ['layer-server'] : [])];
  const nodes = read.nodes.filter(({ node }) => node === undefined || roles.includes(parseNodeId(node)?.role ?? ''));
  if (nodes.length === 0) throw new CommandRefused(`${place} has no ${roles.join(' or ')}`);
  const tokens = nodes.map((node) => tokenIn(tokenFile ?? node.tokenFile ?? read.tokenFile, node.address));
  const answers = await Promise.all(
    nodes.map(
      async (node, index) =>
        [node.node ?? node.address, await ask(node.address, tokens[index]!, pardon, terminal.interrupted)] as const,
    ),
  );
  if (terminal.interrupted.aborted) return exitCodes.interrupted;
  for (const [name, answer] of answers) {
    if ('error' in answer) terminal.words(printable(`orrery: ${name} ${answer.error}`));
    else if (json !== true) for (const line of linesOf(name, answer)) terminal.result(line);
  }
  if (json === true) terminal.result(printableJson(Object.fromEntries(answers)));
  return Math.max(...answers.map(([, answer]) => ('error' in answer ? answer.exitCode : exitCodes.pass)));
}
