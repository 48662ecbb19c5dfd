/**
 * Keeps a running site from training on persons whom it may no longer use: those whom the operation `privacy.revoke`
 * erases, those whose consent lapses, and those who have left its files.
 *
 * The actor has the site's rows as encoded blobs in its configuration, and knows no ids. So the node ends the actor's
 * incarnation and its tasks, reads the site again without those persons, and begins the next incarnation.
 */
import type { OperationOutcome } from '../../../host/operations.ts';
import { encode, type ValueMap } from '../../../kernel/codec.ts';
import { equalBytes } from '../../../kernel/encoding/bytes.ts';
import { forEachBlobRef, type BlobRef } from '../../../kernel/storage/blobs.ts';
import { printable } from '../../../kernel/text/plain-words.ts';
import type { PlayExtension } from '../../../live/service/live-services.ts';
import { logNotes } from '../../../live/service/monitoring/node-log.ts';
import { NodeRefused } from '../../../live/service/node-refused.ts';
import type { Play } from '../../../live/service/supervisor/play.ts';
import { FolderRefused } from '../../../platform/refused.ts';
import { siteNotErased, type Revocation, type RevocationInput } from '../../../protocols/personal-data/revocation.ts';
import { forActors } from '../../../scenario/prepare.ts';
import type { SiteNode } from './complete-node.ts';
import { readErased, rememberSite } from './erased-persons.ts';
import { hasJobs } from './own-site.ts';
import { eraseAtSite, findSiteOf } from './site-erasure.ts';
import type { Refusal } from './site.ts';

/** The node with the site's data of a new reading. The blobs of the earlier reading leave its store. */
function withReading(node: SiteNode, fresh: SiteNode): SiteNode {
  const { network, specification } = node;
  const { key } = node.siteReading!.source;
  const earlier = network.sections[key]!;
  const section: ValueMap = { ...earlier, ofNodes: fresh.network.sections[key]!['ofNodes']! };

  const replaced = new Map<string, BlobRef>();
  forEachBlobRef(earlier, (ref) => replaced.set(ref.blob, ref));
  forEachBlobRef(section, (ref) => replaced.delete(ref.blob));
  for (const { blob } of replaced.values()) network.shared.remove(blob);

  return {
    ...node,
    siteReading: fresh.siteReading,
    network: { ...network, sections: { ...network.sections, [key]: section } },
    specification: {
      ...specification,
      config: { ...specification.config, [key]: forActors(section, specification.id) },
    },
  };
}

const adviceOnRestart = 'Restart the node to have it train on its files as they are now.';

/** The site's options name its rows by their digests. */
function hasSameRows(earlier: SiteNode, fresh: SiteNode): boolean {
  const { key } = earlier.siteReading!.source;
  return equalBytes(
    encode(earlier.network.sections[key]!['ofNodes']!),
    encode(fresh.network.sections[key]!['ofNodes']!),
  );
}

/**
 * Keeps erased persons out of a running node's site. During a training, it has the node read its site again. Between
 * two trainings no rows are loaded, so it only adds the person to `erased-persons.json`.
 */
export class ErasingSite implements Pick<PlayExtension, 'loaded' | 'isStale' | 'reload' | 'operate'> {
  loaded: SiteNode;
  readonly #play: Play;
  /** Set if the owner has changed the site's files since they were read, and has asked for an erasure. */
  #areFilesNewer = false;
  /** Set if the rows in use are outdated. With a refusal, the site leaves its training. */
  #outdated: { readonly why: string; readonly refusal?: Refusal } | undefined;

  constructor(play: Play, loaded: SiteNode) {
    this.#play = play;
    this.loaded = loaded;
    try {
      if (loaded.siteReading !== undefined) rememberSite(play.folder, loaded.siteReading.source.location);
    } catch (error) {
      if (!(error instanceof FolderRefused)) throw error;
      play.log.say('warn', `${error.message}. \`orrery privacy delete\` may not find the site of the stopped node`);
    }
  }

  /** `privacy delete` also lists persons while no incarnation holds the folder. Throws `NodeRefused`. */
  isStale(): boolean {
    const { siteReading } = this.loaded;
    if (siteReading === undefined) return false;
    try {
      const isSameList = JSON.stringify(readErased(this.#play.folder)) === JSON.stringify(siteReading.source.erased);
      return this.#areFilesNewer || this.#outdated !== undefined || !isSameList;
    } catch (error) {
      throw error instanceof FolderRefused ? new NodeRefused(error.message, { cause: error }) : error;
    }
  }

  async reload(): Promise<void> {
    const { log } = this.#play;
    const { why = 'of an erasure', refusal } = this.#outdated ?? {};
    log.say('info', `reads its site again, because ${why}`);
    this.#areFilesNewer = false;
    this.#outdated = undefined;
    const fresh = await this.loaded.siteReading!.repeat(refusal);
    logNotes(log, fresh.notes);
    this.loaded = withReading(this.loaded, fresh);
  }

  /**
   * Reads the site again beside the running actor, and restarts the actor if the rows in use differ. After a lapse of
   * consents the site goes on. After a change of a file it leaves the training: an export may be half written, and two
   * updates that differ by one added person would reveal that person.
   */
  async compareWithFiles(changedFile: string | undefined): Promise<void> {
    const earlier = this.loaded;
    const change = changedFile && `${printable(changedFile)} has changed or is gone since this site read it.`;
    const { isReadByTrainer } = earlier.siteReading!.source.location;
    if (isReadByTrainer && change === undefined) return;

    // Orrery cannot compare the rows that a trainer reads, so any change of a file's contents counts.
    const fresh = isReadByTrainer ? undefined : await earlier.siteReading!.repeat().catch(() => undefined);
    if (this.loaded !== earlier) return;
    if (fresh !== undefined && hasSameRows(earlier, fresh)) {
      this.loaded = { ...earlier, siteReading: fresh.siteReading };
      return;
    }
    const refusal = { refused: 'its files have changed during the training', notes: [`${change} ${adviceOnRestart}`] };
    this.#outdated = change ? { why: 'a file has changed', refusal } : { why: 'a consent has lapsed' };
    this.#play.supervisor.restart();
  }

  /** A node can have both enrolled persons and a site, so its actor gets the operation too. */
  async operate(name: string, given: ValueMap, toActor: () => Promise<OperationOutcome>): Promise<OperationOutcome> {
    if (name !== 'privacy.revoke') return toActor();
    const { subject, dataProduct, withdrawal } = given as RevocationInput;
    // A user's own role has no enrolled persons, and never hears of an erasure.
    const outcome: OperationOutcome = hasJobs(this.loaded.specification.role) ? { result: [] } : await toActor();
    // A site has neither data products nor signed consents.
    if (dataProduct !== undefined || withdrawal !== undefined) return outcome;
    if ('declined' in outcome && outcome.declined !== 'nodeStopped') return outcome;

    const enrolled = 'result' in outcome ? (outcome.result as readonly Revocation[]) : [];
    try {
      const atSite = await this.#erase(subject, enrolled.length > 0);
      return atSite === undefined ? outcome : { result: [...enrolled, ...atSite] };
    } catch (error) {
      if (!(error instanceof FolderRefused)) throw error;
      return { declined: siteNotErased, message: error.message };
    }
  }

  /** Resolves when no task can have the person's rows any more. Undefined if the node is no site. */
  async #erase(subject: string, isEnrolled: boolean): Promise<readonly Revocation[] | undefined> {
    const { folder, configuration, supervisor } = this.#play;
    const source = this.loaded.siteReading?.source;
    const location = source?.location ?? findSiteOf(folder, configuration);
    if (location === undefined) return undefined;

    const { revocations, changedAtMs } = await eraseAtSite(folder, location, subject, isEnrolled);
    if (source === undefined) return revocations;
    // The node still has the rows that the owner has removed from the files meanwhile.
    if (changedAtMs >= source.readAtMs) this.#areFilesNewer = true;
    if (this.isStale()) await supervisor.restartAndWait();
    return revocations;
  }
}
