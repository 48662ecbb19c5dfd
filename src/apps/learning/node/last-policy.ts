/** Keeps a copy of a site's policy in its node's folder, to notice when the policy is gone or cut short. */
import { existsSync } from 'node:fs';
import { join, resolve } from 'node:path';
import * as Option from 'effect/Option';
import * as Schema from 'effect/Schema';
import { identityFileName } from '../../../live/node/storage/identity.ts';
import { readOptionalFile } from '../../../platform/optional-file.ts';
import { FolderRefused } from '../../../platform/refused.ts';
import { replaceFile } from '../../../platform/whole-file.ts';
import { RawSitePolicy } from '../../../protocols/learning/training/site-policy.ts';
import { policyPlaces, readSitePolicy, type PolicyFile, type SitePaths } from '../../../scenario/site-policy-file.ts';

const lastPolicyName = 'last-policy.json';

const LastPolicy = Schema.Struct({ file: Schema.String, place: Schema.Literals(policyPlaces), text: Schema.String });
type LastPolicy = typeof LastPolicy.Type;

function readLastPolicy(path: string): LastPolicy | undefined {
  const bytes = readOptionalFile(FolderRefused, path);
  if (bytes === undefined) return undefined;
  const decoded = Schema.decodeUnknownOption(Schema.fromJsonString(LastPolicy))(bytes.toString());
  if (Option.isSome(decoded)) return decoded.value;
  throw new FolderRefused(`${path} is damaged: check that the site's policy is in place, and remove this file`, path);
}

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

/** Reads the policy of a deployed node, and remembers it in the node's folder `data`. Throws `FolderRefused`. */
export async function loadPolicy(settings: SitePaths & { readonly data: string }): Promise<PolicyFile | undefined> {
  const { site, policy, data } = settings;
  const current = await readSitePolicy({ site: site && resolve(site), policy }, RawSitePolicy);
  const path = join(data, lastPolicyName);
  const last = readLastPolicy(path);
  const loss = last && describeLoss(last, current);
  if (last !== undefined && loss !== undefined) {
    const remedy = `put it back. If you changed that on purpose, remove ${path}, which has the earlier text`;
    throw new FolderRefused(`this site followed ${last.file}, and ${loss}: ${remedy}`, last.file);
  }

  // A folder without a key starts no node, and must stay empty for `orrery restore`.
  if (current === undefined || !existsSync(join(data, identityFileName))) return current;
  const { file, place, text } = current;
  const isRemembered = last?.file === file && last.place === place && last.text === text;
  if (!isRemembered) replaceFile(path, `${JSON.stringify({ file, place, text })}\n`, { mode: 0o600, flush: true });
  return current;
}
