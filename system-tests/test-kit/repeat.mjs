// Runs each test of the tutorial RUNS times. A module is evaluated once per URL.
for (let run = 0; run < Number(process.env.RUNS); run++) {
  await import(`../../examples/testing/node/services.test.js?run=${run}`);
}
