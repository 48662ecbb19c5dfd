/** `orrery privacy verify`, with the folders of data leases. */
import { existsSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { CommandRefused } from '../../../../../terminal/command-refused.ts';
import type { Surroundings } from '../../../../../terminal/surroundings.ts';
import {
  judgePrivacy,
  verify as verifyDocuments,
  type VerifyFlags,
} from '../../../../learning/cli/privacy/artifacts.ts';
import { jointFiles, leaseFiles } from './folder.ts';
import type { Followed, Given } from './links.ts';

export interface LeaseVerifyFlags extends VerifyFlags {
  readonly checkpoint?: string;
  readonly consent?: readonly string[];
}

const hasLease = (folder: string): boolean => existsSync(join(folder, leaseFiles.proof));
const isJoint = (folder: string): boolean =>
  [jointFiles.index, jointFiles.member(1)].some((name) => existsSync(join(folder, name)));
const advice = "give --checkpoint with the chain's genesis.json, or a later checkpoint that you trust";

async function follow(path: string, given: Given): Promise<Followed> {
  if (isJoint(path)) return (await import('./joint-links.ts')).followJointLinks(path, given);
  const inside = join(path, leaseFiles.artifact);
  const file = existsSync(inside) || hasLease(path) ? inside : path;
  return (await import('./links.ts')).followLinks(file, given);
}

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
  const { lines, artifacts } = await follow(path, { ...flags, checkpoint });
  for (const line of lines) terminal.result(line);
  return judgePrivacy(artifacts, flags, surroundings);
}
