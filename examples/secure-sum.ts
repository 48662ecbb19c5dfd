/**
 * The clients of a secure sum against a server that lies.
 *
 *     orrery check examples/secure-sum.ts
 *
 * The model runs the system's own code, so its source is part of that system: src/apps/learning/models/secure-sum.ts.
 */
import { builtInModel } from 'orrery/checker';

const { model } = await builtInModel('secure-sum');

export default model;

type Next = ReturnType<typeof model.build>['next'];
export type State = Parameters<Next>[0];
export type Action = Parameters<Next>[1];
