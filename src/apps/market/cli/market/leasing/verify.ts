/** `orrery privacy verify`, with the folders of data leases. */
import { existsSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { CommandRefused } from '../../../../../terminal/command-refused.ts';
import { exitCodes } from '../../../../../terminal/exit-codes.ts';
import type { Surroundings } from '../../../../../terminal/surroundings.ts';
import { verify as verifyDocuments, type VerifyFlags } from '../../../../learning/cli/privacy/artifacts.ts';
import { jointFiles, leaseFiles } from './folder.ts';

export interface LeaseVerifyFlags extends VerifyFlags {
  readonly checkpoint?: string;
  readonly consent?: readonly string[];
}

const hasLease = (folder: string): boolean => existsSync(join(folder, leaseFiles.proof));
const isJoint = (folder: string): boolean =>
  [jointFiles.index, jointFiles.member(1)].some((name) => existsSync(join(folder, name)));
const advice = "give --checkpoint with the chain's genesis.json, or a later checkpoint that you trust";

/** `path` is a file of documents, or the folder of a lease. */
export async function verify(path: string, flags: LeaseVerifyFlags, surroundings: Surroundings): Promise<number> {
  const { checkpoint } = flags;
  const { terminal } = surroundings;
  if (checkpoint === undefined) {
    if (hasLease(path) || isJoint(path) || flags.consent !== undefined) {
      throw new CommandRefused(`to verify a lease, ${advice}`);
    }
    const exitCode = verifyDocuments(path, flags, surroundings);
    const isOfLease = basename(path) === leaseFiles.artifact && hasLease(dirname(path));
    if (isOfLease) terminal.result(`Its lease was not checked: ${advice}.`);
    return exitCode;
  }
  if (flags.signer !== undefined) throw new CommandRefused('--signer goes with a file of consents: leave it out');
  if (isJoint(path)) {
    const { followJointLinks } = await import('./joint-links.ts');
    for (const line of await followJointLinks(path, { ...flags, checkpoint })) terminal.result(line);
    return exitCodes.pass;
  }

  const { followLinks } = await import('./links.ts');
  const inside = join(path, leaseFiles.artifact);
  const file = existsSync(inside) || hasLease(path) ? inside : path;
  for (const line of await followLinks(file, { ...flags, checkpoint })) terminal.result(line);
  return exitCodes.pass;
}
