/** The kernels and the accelerator of the system `learning`, in a web page. */
import { DeviceFailure, startBackend } from '../../ml/backend.ts';
import type { BrowserServices } from '../../scenario/services.ts';
import { WebGpuAccelerator } from './webgpu/accelerator.ts';
import { HeldDevice } from './webgpu/held-device.ts';

export const services: BrowserServices = {
  backend: { start: startBackend },
  accelerator: () => new WebGpuAccelerator(() => new HeldDevice(gpuOfBrowser)),
};

function gpuOfBrowser(): GPU {
  if ('gpu' in navigator) return navigator.gpu;
  throw new DeviceFailure(
    'this browser does not offer it here: it needs a recent browser, and a page from https or localhost',
  );
}
