/** The log that tells a site's owner what has left the site: one line of JSON for each release, of all trainings. */
import { appendFileSync } from 'node:fs';
import { join } from 'node:path';
import type { ValueMap } from '../../../kernel/codec.ts';
import type { NodeWatcher } from '../../../live/node/host/watcher.ts';
import type { NodeLog } from '../../../live/service/node-log.ts';
import { valueToJson } from '../../../platform/json-value.ts';

const releaseLogName = 'releases.jsonl';

/** A release is sent again until it is acknowledged. So many of the latest are remembered, and logged only once. */
const rememberedMax = 64;

export class ReleaseLog {
  readonly #path: string;
  readonly #training: number;
  readonly #log: Pick<NodeLog, 'say'>;
  #latest: readonly string[] = [];

  /** `folder` is the node's own, and `training` the number of the one that it is in. */
  constructor(folder: string, training: number, log: Pick<NodeLog, 'say'>) {
    this.#path = join(folder, releaseLogName);
    this.#training = training;
    this.#log = log;
  }

  /** Appends each observation of this kind. */
  watch(kind: string): NodeWatcher {
    return {
      wrote: (entry) => {
        if (entry.entry === 'observed' && entry.kind === kind) this.append(entry.data);
      },
      settled: () => {},
    };
  }

  append(release: ValueMap): void {
    const key = valueToJson(release);
    if (this.#latest.includes(key)) return;
    this.#latest = [key, ...this.#latest].slice(0, rememberedMax);

    const line = valueToJson({ time: new Date().toISOString(), training: this.#training, ...release });
    try {
      appendFileSync(this.#path, `${line}\n`, { mode: 0o600 });
    } catch (error) {
      this.#log.say('warn', `cannot write to ${this.#path} (${(error as NodeJS.ErrnoException).code}): ${line}`);
    }
  }
}
