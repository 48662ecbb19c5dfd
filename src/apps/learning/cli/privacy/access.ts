/** `orrery privacy access`: all that a worker holds about one person, as the answer to a request of access. */
import { parseNodeId } from '../../../../kernel/ids.ts';
import { counted } from '../../../../kernel/text/plain-words.ts';
import { decodeDataset, featuresPerSample, type Dataset, type Scale } from '../../../../ml/data/dataset.ts';
import { parseEncoding, type Encoding } from '../../../../ml/data/encoding.ts';
import { scalesOf } from '../../../../ml/data/recoding.ts';
import type { RowForm } from '../../../../protocols/learning/private-training/personal-rows.ts';
import { accountsOf, personalHandles, unsealRows } from '../../../../protocols/personal-data/store.ts';
import { CommandRefused } from '../../../../terminal/command-refused.ts';
import { exitCodes } from '../../../../terminal/exit-codes.ts';
import type { Surroundings } from '../../../../terminal/surroundings.ts';
import { now, writePrivately } from './document-files.ts';
import { nameOf } from './flag-values.ts';
import { siteOfFolder } from './running-node.ts';
import { loadTraining, rowFormIn } from './training-scenario.ts';
import { findWorkerFolder, StoppedWorker, workerOf } from './worker-folder.ts';

export interface AccessFlags {
  readonly out?: string;
  readonly id?: string;
  readonly set: readonly string[];
}

type Cell = number | string | null;
type Form = Pick<RowForm, 'scales' | 'classNames' | 'outputs' | 'features'>;

/** The form that rows were enrolled in. The scenario's data set may have changed since. */
function formOf(encoding: Encoding | undefined): Form | undefined {
  if (encoding === undefined) return undefined;
  const { kind, columns, predicts, outputs, label } = encoding;
  const { features, targets } = scalesOf(encoding);
  return {
    scales: { features: kind === 'pixels' ? undefined : features, targets },
    features: columns ?? undefined,
    classNames: [outputs],
    outputs: predicts === 'numbers' ? outputs : [label ?? 'label'],
  };
}

/**
 * Undoes the scaling, to the six digits that 32 bits keep. A column that is constant in the public data set was not
 * stored.
 */
function undoScaling(values: Float32Array | Uint8Array, scale: Scale | undefined): (number | null)[] {
  return Array.from(values, (value, at) => {
    if (scale === undefined) return value;
    const mean = scale.means[at]!;
    const deviation = scale.deviations[at]!;
    const magnitude = Math.floor(Math.log10(Math.abs(mean) + Math.abs(value * deviation)));
    const number = value * deviation + mean;
    // Adding 0 turns −0 into 0.
    return deviation === 0 ? null : Number(number.toFixed(Math.min(100, Math.max(0, 5 - magnitude)))) + 0;
  });
}

/**
 * The rows with the columns of the file that they were enrolled from. Without a form they have the values that are
 * stored.
 */
function rowsOf(data: Dataset, form: Form | undefined): Record<string, Cell | Cell[]>[] {
  const width = featuresPerSample(data);
  const all = 'pixels' in data ? data.pixels : data.values;
  return Array.from(data.labels, (label, row) => {
    const values = undoScaling(all.subarray(row * width, (row + 1) * width), form?.scales?.features);
    const targets =
      data.targets &&
      undoScaling(data.targets.subarray(row * data.classes, (row + 1) * data.classes), form?.scales?.targets);
    const outputs = (targets ?? [form?.classNames.at(-1)?.[label] ?? label]).map((value, at) => [
      form?.outputs[at] ?? `label ${at}`,
      value,
    ]);
    const features = form?.features?.map(({ column, kind, texts }) => {
      const taken = values.splice(0, kind === 'texts' ? texts.length : 1);
      if (kind === 'number' || taken[0] === null) return [column, taken[0]];
      return [
        column,
        texts[kind === 'texts' ? taken.findIndex((value) => value !== null && value > 0.5) : Math.round(taken[0]!)] ??
          null,
      ];
    });
    return Object.fromEntries([...(features ?? [['values', values]]), ...outputs]);
  });
}

export async function access(
  subject: string,
  name: string | undefined,
  given: string,
  flags: AccessFlags,
  surroundings: Surroundings,
): Promise<number> {
  const { terminal } = surroundings;
  nameOf('The subject', subject);
  const folder = findWorkerFolder(given, flags.id);
  const node = workerOf(folder, flags.id);
  const at = now();
  if (name === undefined && (parseNodeId(node)?.role !== 'owner' || flags.set.length > 0)) {
    throw new CommandRefused('name the scenario before the folder: only an owner of the market needs none');
  }
  const training = name === undefined ? undefined : await loadTraining(name, flags.set, 'deployed', surroundings);
  const form = training === undefined || training.options['train'] === null ? undefined : rowFormIn(training);
  const { dataProduct: trained } = (training?.options['consent'] ?? {}) as { readonly dataProduct?: string };
  const worker = new StoppedWorker(folder);
  let dataProducts;
  try {
    const sealed = worker.enrolled();
    if (sealed === undefined) {
      throw new CommandRefused(`the rows in ${folder} are damaged or of a later Orrery: restore records.sqlite`);
    }
    dataProducts = worker.change((vault) =>
      accountsOf(vault, node, at)
        .filter((one) => one.subject === subject)
        .map((account) => {
          const { dataProduct, consent: state, hasKey, budget, limit, spent, charges } = account;
          const stored = sealed.rows.find((one) => one.subject === subject && one.dataProduct === dataProduct);
          const bytes = stored && unsealRows(vault, stored);
          if (bytes === undefined && stored !== undefined && hasKey) {
            throw new CommandRefused(`the rows of ${subject} are damaged`);
          }
          const data = bytes === undefined || bytes.length === 0 ? undefined : decodeDataset(bytes, 'rows');
          const fits =
            data !== undefined &&
            form !== undefined &&
            dataProduct === trained &&
            featuresPerSample(data) === featuresPerSample(form.empty);
          const recorded = formOf(parseEncoding(sealed.encodings.get(dataProduct)));
          return {
            dataProduct,
            state,
            consent: vault.get(personalHandles.consent(account)) ?? null,
            earlierConsents: vault.get(personalHandles.revoked(account)) ?? [],
            budget: { state: budget, limit, spent, charges },
            isDeleted: !hasKey,
            rows: data === undefined ? [] : rowsOf(data, recorded ?? (fits ? form : undefined)),
          };
        }),
    );
  } finally {
    worker.close();
  }
  if (dataProducts.length === 0) {
    const site = await siteOfFolder(folder, terminal);
    if (site !== undefined) {
      const files = site.site === undefined ? 'the files that its trainer reads' : site.site;
      throw new CommandRefused(
        `${folder} is the folder of a site, which enrols no rows: look for ${subject} in ${files}`,
      );
    }
    throw new CommandRefused(`${folder} holds nothing about ${subject}: see \`orrery privacy spent\``);
  }
  const text = JSON.stringify({ subject, worker: node, at, dataProducts }, null, 2);
  const { out } = flags;
  if (out === undefined) terminal.result(text);
  else writePrivately(out, `${text}\n`);
  const rows = counted(
    dataProducts.reduce((sum, one) => sum + one.rows.length, 0),
    'row',
  );
  terminal.words(
    `${node} holds ${rows} of ${subject}.${out === undefined ? '' : ` ${out} is not encrypted: send it, and delete it.`}`,
  );
  return exitCodes.pass;
}
