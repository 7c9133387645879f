<script lang="ts">
  /** A note that explains why the strict rubric can give more points than the official one, despite its name. */
</script>

<p class="quiet small">
  <strong>Why can Strict give more points?</strong> The strict rubric checks more, but it divides the same total into smaller
  parts. So the same mistake can cost many official points, but only a few strict points.
</p>
