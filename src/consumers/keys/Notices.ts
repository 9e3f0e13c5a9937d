import { NOTICES_MAX } from '../../limits/work';
import type { Notice } from '../../shared/consumers/work';

/** The troubles of a consumer, for its workers. A worker that begins hears of those that still last. */
export class Notices {
  /** Gets each new notice. */
  onNotice: (notice: Notice) => void = () => undefined;
  private kept: { readonly notice: Notice; readonly lasts: () => boolean }[] = [];

  get lasting(): Notice[] {
    this.kept = this.kept.filter(({ lasts }) => lasts());
    return this.kept.map(({ notice }) => notice);
  }

  add(notice: Notice, lasts: () => boolean): void {
    this.keep(notice, lasts);
    this.onNotice(notice);
  }

  /** Adds a trouble that the present workers have heard of. */
  keep(notice: Notice, lasts: () => boolean): void {
    this.kept = [...this.kept, { notice, lasts }].slice(-NOTICES_MAX);
  }
}
