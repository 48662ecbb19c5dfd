/** How a section asks for a language model among its data files. */
import { precisions, type Precision } from './shape.ts';

/** No path under a data folder begins with a slash. */
export const modelFileName = (model: string, precision: Precision): string => `/language-model/${precision}/${model}`;

/** The model that a name of a data file asks for, if any. */
export function modelRequestOf(name: string): { readonly model: string; readonly precision: Precision } | undefined {
  const precision = precisions.find((one) => name.startsWith(modelFileName('', one)));
  return precision === undefined ? undefined : { model: name.slice(modelFileName('', precision).length), precision };
}
