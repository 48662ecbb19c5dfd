/**
 * Refuses to start a deployed node whose role uses the jobs of `orrery/ml`, if its stored records belong to another
 * training.
 */
import { findJobs, splitRecords } from '../../../authoring/actors/jobs.ts';
import type { ValueMap } from '../../../kernel/codec.ts';
import { openNodeFolder } from '../../../live/node/storage/open-node-folder.ts';
import { hasRunIn } from '../../../live/service/machine/member-places.ts';
import { NodeRefused, refusalOf } from '../../../live/service/node-refused.ts';
import type { LoadedNode } from '../../../live/service/start/load-node.ts';
import { readAllRecords } from './model-records.ts';

function readRecords(path: string, publicKey: Uint8Array): ValueMap {
  let folder;
  try {
    folder = openNodeFolder(path, { publicKey });
    return readAllRecords(folder.records).records;
  } catch (error) {
    throw refusalOf(error) ?? error;
  } finally {
    folder?.close();
  }
}

/** Throws `NodeRefused` for the records of another training. The actor would crash on them at each of its starts. */
export function refuseForeignRecords({ specification: { id, role, config }, self }: LoadedNode, path: string): void {
  const jobs = findJobs(`the role "${role.name}"`, role.protocols);
  if (jobs === undefined || !hasRunIn(path)) return;
  const records = readRecords(path, self.publicKey);
  try {
    splitRecords(jobs, { self: id, options: config }, records);
  } catch (error) {
    throw new NodeRefused(`${path}: ${(error as Error).message}. Keep its key, identity.pem`, { cause: error });
  }
}
