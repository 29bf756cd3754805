// A simulated user that counts clicks, filled fields and elapsed time.

/** Counts the effort of a task. Selecting from a list counts as two clicks. */
export class User {
  clicks = 0;
  fields = 0;
  #began = performance.now();

  get seconds() {
    return (performance.now() - this.#began) / 1000;
  }

  async click(place) {
    this.clicks++;
    await place.click();
  }

  async choose(list, value) {
    this.clicks += 2;
    await list.selectOption(value);
  }

  async fill(field, text) {
    this.fields++;
    await field.fill(text);
  }
}
