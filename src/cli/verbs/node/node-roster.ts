/** `orrery node invite`, `remove` and `roster`: requests to the control API of the registrar. */
import { existsSync } from 'node:fs';
import { invitationFileOf } from '../../../authoring/protocols/roster/invitation.ts';
import { invitationSecondsMax, rosterOperations } from '../../../authoring/protocols/roster/operations.ts';
import { keyNumberAt } from '../../../authoring/protocols/roster/signed-roster.ts';
import { expiryOfReplacedKey } from '../../../authoring/protocols/roster/spare-keys.ts';
import { parseNodeId } from '../../../kernel/ids.ts';
import { counted, printable, printableJson } from '../../../kernel/text/plain-words.ts';
import { dimensions, readQuantity } from '../../../kernel/text/units.ts';
import { microsPerSecond } from '../../../kernel/time.ts';
import { keepFileOutOfGit } from '../../../platform/git-ignore.ts';
import { FolderRefused, orRefuse } from '../../../platform/refused.ts';
import { shellWord } from '../../../platform/user-shell.ts';
import { createFile } from '../../../platform/whole-file.ts';
import { CommandRefused } from '../../../terminal/command-refused.ts';
import { exitCodes } from '../../../terminal/exit-codes.ts';
import { withRegistrar, type RegistrarFlags } from '../../../terminal/registrar-client.ts';
import type { Terminal } from '../../../terminal/terminal.ts';

interface InviteFlags extends RegistrarFlags {
  readonly out?: string;
  readonly direct?: boolean;
  readonly valid: string;
}

export async function invite(role: string, flags: InviteFlags, terminal: Terminal): Promise<number> {
  const validSeconds = Math.floor((readQuantity(flags.valid, dimensions.duration) ?? 0) / microsPerSecond);
  if (validSeconds < 1 || validSeconds > invitationSecondsMax) {
    throw new CommandRefused(`--valid ${printable(flags.valid)} is not a duration from 1s to 2160h`);
  }
  const named = flags.out ?? (parseNodeId(role) && invitationFileOf(role));
  if (named !== undefined && existsSync(named)) {
    throw new CommandRefused(`${named} exists already, and stays as it is: name a new file with --out`);
  }
  const { node, expires, invitation } = await withRegistrar(rosterOperations, flags, terminal.environment, (client) =>
    client.call('roster.invite', { role, validSeconds, ...(flags.direct === true && { direct: true }) }),
  );
  if (parseNodeId(node) === undefined) throw new CommandRefused('the answer of the registrar names no node');
  const file = named ?? invitationFileOf(node);
  try {
    orRefuse('write', file, () => keepFileOutOfGit(file));
    createFile(file, invitation, { mode: 0o600, flush: true });
  } catch (error) {
    if (!(error instanceof FolderRefused)) throw error;
    throw new CommandRefused(`${error.message}. Repeat it as orrery node invite ${node} --out FILE`);
  }
  terminal.result(file);
  terminal.words(`It admits ${node} once, until ${printable(expires)}. Send it to the site in secret, which runs:`);
  terminal.words(`  npx orrery node join ${shellWord(file)}`);
  return exitCodes.pass;
}

export async function remove(node: string, flags: RegistrarFlags, terminal: Terminal): Promise<number> {
  const { version, wasInCommittee, mates } = await withRegistrar(
    rosterOperations,
    flags,
    terminal.environment,
    (client) => client.call('roster.remove', { node }),
  );
  terminal.result(`${node} is removed in version ${version} of the roster.`);
  if (mates !== undefined) terminal.result(printable(`So is the rest of its machine: ${mates.join(', ')}.`));
  if (wasInCommittee) {
    terminal.words('Without a successor, its committee may survive fewer losses: see orrery node invite.');
  }
  return exitCodes.pass;
}

export async function showRoster(
  flags: RegistrarFlags & { readonly json?: boolean },
  terminal: Terminal,
): Promise<number> {
  const roster = await withRegistrar(rosterOperations, flags, terminal.environment, (client) =>
    client.call('roster.list', {}),
  );
  if (flags.json === true) {
    terminal.result(printableJson(roster));
    return exitCodes.pass;
  }
  terminal.result(printable(`version ${roster.version}, signed by ${roster.registrar}`));
  if (roster.registrarKeys !== undefined) {
    const left = roster.registrarKeys.length - 1 - keyNumberAt(roster.version);
    terminal.result(`The registrar has ${counted(left, 'spare key')} left.`);
  }
  for (const { id, standing, publicKey, addresses, expires } of roster.nodes) {
    const validity = expires === expiryOfReplacedKey ? "when the registrar's key was replaced" : `until ${expires}`;
    const cells = [id.padEnd(14), standing.padEnd(7), publicKey ?? validity, ...addresses];
    terminal.result(printable(cells.join('  ')));
  }
  return exitCodes.pass;
}
