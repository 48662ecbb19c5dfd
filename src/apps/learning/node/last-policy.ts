/** Keeps a copy of a site's policy in its node's folder, to notice when the policy is gone or cut short. */
import { existsSync } from 'node:fs';
import { join, resolve } from 'node:path';
import * as Schema from 'effect/Schema';
import { identityFileName } from '../../../live/node/storage/identity.ts';
import { FolderRefused } from '../../../platform/refused.ts';
import { replaceFile } from '../../../platform/whole-file.ts';
import { RawSitePolicy } from '../../../protocols/learning/training/site-policy.ts';
import {
  policyPlaces,
  readSitePolicy,
  rehearsedPolicyName,
  type PolicyFile,
  type SitePaths,
} from '../../../scenario/site-policy-file.ts';
import { readNodeFile } from './node-files.ts';

const lastPolicyName = 'last-policy.json';

const LastPolicy = Schema.Struct({ file: Schema.String, place: Schema.Literals(policyPlaces), text: Schema.String });
type LastPolicy = typeof LastPolicy.Type;

/** What has happened to the last policy, if that looks like an accident. */
function describeLoss(last: LastPolicy, current: PolicyFile | undefined): string | undefined {
  if (current === undefined) return 'now finds no policy';
  if (current.text === last.text) return undefined;

  const isFallback = policyPlaces.indexOf(current.place) > policyPlaces.indexOf(last.place);
  if (isFallback) return `now finds only ${current.file}`;

  // YAML that is cut at the end of a line is still valid.
  const withoutComments = (text: string): string => text.replaceAll(/#.*/gu, '').trim();
  const isCut = last.text.startsWith(current.text) && withoutComments(last.text) !== withoutComments(current.text);
  return isCut ? 'its policy has lost its end since' : undefined;
}

/** It lies beside node.yaml, which is above the folder `data`, or two folders above it for nodes that share a process. */
const findRehearsedPolicy = (data: string): string | undefined =>
  ['..', '../..'].map((above) => resolve(data, above, rehearsedPolicyName)).find(existsSync);

/** Reads the policy of a deployed node, and remembers it in the node's folder `data`. Throws `FolderRefused`. */
export async function loadPolicy(settings: SitePaths & { readonly data: string }): Promise<PolicyFile | undefined> {
  const { site, policy, data } = settings;
  const current = await readSitePolicy({ site: site && resolve(site), policy }, RawSitePolicy);
  const path = join(data, lastPolicyName);
  const last = readNodeFile(path, LastPolicy, "check that the site's policy is in place, and remove this file");
  const loss = last && describeLoss(last, current);
  if (last !== undefined && loss !== undefined) {
    const remedy = `put it back. If you changed that on purpose, remove ${path}, which has the earlier text`;
    throw new FolderRefused(`this site followed ${last.file}, and ${loss}: ${remedy}`, last.file);
  }

  const rehearsed = current === undefined ? findRehearsedPolicy(data) : undefined;
  if (rehearsed !== undefined) {
    const remedy =
      "read it, and save it as policy.yaml beside the site's data, or write {} there for the default policy";
    throw new FolderRefused(`this site was rehearsed with ${rehearsed}, and now has no policy: ${remedy}`, rehearsed);
  }

  // A folder without a key starts no node, and must stay empty for `orrery restore`.
  if (current === undefined || !existsSync(join(data, identityFileName))) return current;
  const { file, place, text } = current;
  const isRemembered = last?.file === file && last.place === place && last.text === text;
  if (!isRemembered) replaceFile(path, `${JSON.stringify({ file, place, text })}\n`, { mode: 0o600, flush: true });
  return current;
}
