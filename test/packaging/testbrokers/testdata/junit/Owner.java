import io.brolga.junit.BrolgaExtension;

public class Owner {
    public static void main(String[] arguments) throws InterruptedException {
        System.out.println("{\"pid\":" + new BrolgaExtension().get("pid") + "}");
        Thread.currentThread().join();
    }
}
