/**
 * Writes the results that only one live site has into its folder: the model with its personal layers, and the
 * comparison of the finished model with one trained on the site's rows alone.
 */
import { join } from 'node:path';
import type { ValueMap } from '../../../kernel/codec.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import { parseJson } from '../../../kernel/values/plain-values.ts';
import type { JournalEntry } from '../../../live/node/host/journal-entry.ts';
import { addVersion } from '../../../platform/model-version.ts';
import { readOptionalFile } from '../../../platform/optional-file.ts';
import { FolderRefused } from '../../../platform/refused.ts';
import type { Comparison } from '../../../protocols/learning/learner/comparison-task.ts';
import { makePersonalModelFile } from '../../../protocols/learning/result/personal-results.ts';
import {
  describeComparison,
  makeComparisonFile,
  replacesComparison,
} from '../../../protocols/learning/result/site-results.ts';
import { hasOtherSplit } from '../../../protocols/learning/training/resumed-split.ts';
import { isKind, siteFileNames } from '../../../protocols/learning/training/site-delivery.ts';
import { preferStored, putFile } from './delivered-model.ts';
import type { ModelKeeperParts } from './model-keeper.ts';

/** What the keeper needs of its node. */
export interface SiteResultsParts extends Pick<ModelKeeperParts, 'folder' | 'log' | 'named' | 'isListedTraining'> {
  /** The prepared section of the training. */
  readonly section: ValueMap;
  /** The values of the personal layers that the node's actor has now. */
  readonly personalLayers: () => BlobRef | undefined;
}

/**
 * Watches the observations of a site. It must come before the `ModelKeeper`, whose model is the last file to appear.
 */
export class SiteResultsKeeper {
  readonly #parts: SiteResultsParts;

  constructor(parts: SiteResultsParts) {
    this.#parts = parts;
  }

  readonly settled = (): void => {};

  readonly wrote = (entry: JournalEntry): void => {
    if (entry.entry !== 'observed') return;
    try {
      if (entry.kind === 'model-received') this.#takeModel(String(entry.data['weights']));
      if (isKind(entry, 'site-compared') && !hasOtherSplit(this.#parts.section)) this.#takeComparison(entry.data);
    } catch (error) {
      const { folder, log } = this.#parts;
      log.say('error', `this site's own results were not written to ${folder}: ${(error as Error).message}`);
    }
  };

  #readStoredComparison(): Partial<Comparison> {
    const bytes = readOptionalFile(FolderRefused, join(this.#parts.folder, siteFileNames.comparison));
    return Object(parseJson(bytes?.toString())) as Partial<Comparison>;
  }

  /** Files of another training are set aside, so that none stands beside a model that it does not belong to. */
  #takeModel(blob: string): void {
    const { folder, log, named, section, personalLayers, isListedTraining } = this.#parts;
    if (this.#readStoredComparison().weights !== blob) putFile(folder, siteFileNames.comparison, undefined);

    const layers = personalLayers();
    const values = layers && named(layers.blob);
    const shared = values && named(blob);
    const file = values && shared && addVersion(makePersonalModelFile(section, shared, values));
    const path = join(folder, siteFileNames.personalModel);
    putFile(folder, siteFileNames.personalModel, preferStored(path, file));
    if (file === undefined) return;
    log.say(isListedTraining === true ? 'debug' : 'info', `the model with this site's personal layers is in ${path}`);
  }

  #takeComparison(comparison: Comparison): void {
    if (!replacesComparison(comparison, this.#readStoredComparison())) return;
    const { folder, log } = this.#parts;
    log.say('info', describeComparison(comparison));
    putFile(folder, siteFileNames.comparison, makeComparisonFile(comparison));
  }
}
